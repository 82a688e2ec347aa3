import CNghttp2
import Glibc

/// The header fields of a request or response, or its trailers, stored contiguously.
///
/// Written only by its creator. After that, it is read-only and thread-safe.
final class HeaderBlock: @unchecked Sendable {
  /// The location of a field's name, which is directly followed by its value.
  private struct Entry {
    var start: Int
    var nameCount: Int
    var valueCount: Int
  }

  /// A field, valid as long as the block exists.
  struct Field {
    let name: UnsafeRawBufferPointer
    let value: UnsafeRawBufferPointer
  }

  /// The size of the list as defined by HTTP/2: names and values, plus 32 bytes per field.
  private(set) var listBytes = 0
  private var memory: UnsafeMutableRawPointer
  private var capacity = 512
  private var used = 0
  private var entries: [Entry] = []

  /// Creates an empty block.
  init() {
    memory = .allocate(byteCount: capacity, alignment: 8)
    entries.reserveCapacity(12)
  }

  deinit { memory.deallocate() }

  /// The number of fields.
  var count: Int { entries.count }

  /// The field at `index`.
  subscript(index: Int) -> Field {
    let entry = entries[index]
    return Field(
      name: UnsafeRawBufferPointer(start: memory + entry.start, count: entry.nameCount),
      value: UnsafeRawBufferPointer(start: memory + entry.start + entry.nameCount, count: entry.valueCount))
  }

  /// True if both blocks have the same fields in the same order.
  func hasSameFields(as other: HeaderBlock) -> Bool {
    guard used == other.used, entries.count == other.entries.count, memcmp(memory, other.memory, used) == 0 else {
      return false
    }
    for index in entries.indices
    where entries[index].start != other.entries[index].start
      || entries[index].nameCount != other.entries[index].nameCount
    {
      return false
    }
    return true
  }

  /// Removes all fields, for reuse.
  func removeAll() {
    entries.removeAll(keepingCapacity: true)
    used = 0
    listBytes = 0
  }

  /// Adds a field.
  func append(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) {
    let end = used + name.count + value.count
    if end > capacity { grow(to: end) }
    let target = UnsafeMutableRawBufferPointer(start: memory + used, count: end - used)
    target.copyMemory(from: name)
    UnsafeMutableRawBufferPointer(rebasing: target[name.count...]).copyMemory(from: value)
    entries.append(Entry(start: used, nameCount: name.count, valueCount: value.count))
    used = end
    listBytes += name.count + value.count + 32
  }

  /// Adds a field. The name must be in lower case.
  func append(_ name: String, _ value: String) {
    var name = name
    var value = value
    name.withUTF8 { name in
      value.withUTF8 { value in append(UnsafeRawBufferPointer(name), UnsafeRawBufferPointer(value)) }
    }
  }

  /// Counts a field that is not stored because the list already exceeds its limit.
  func countOnly(nameCount: Int, valueCount: Int) {
    listBytes += nameCount + valueCount + 32
  }

  /// The first value for `name`, valid as long as the block exists.
  func value(_ name: StaticString) -> UnsafeRawBufferPointer? {
    value(named: UnsafeRawBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount))
  }

  /// The first value for `name` as text.
  func text(_ name: String) -> String? {
    var name = name
    return name.withUTF8 { value(named: UnsafeRawBufferPointer($0)) }.map { String(decoding: $0, as: UTF8.self) }
  }

  private func value(named name: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer? {
    for index in entries.indices {
      let field = self[index]
      if field.name.elementsEqual(name) { return field.value }
    }
    return nil
  }

  /// Calls `body` with the fields in nghttp2's format. nghttp2 copies them.
  func withNameValues<R>(_ body: (UnsafeMutablePointer<nghttp2_nv>, Int) -> R) -> R {
    withUnsafeTemporaryAllocation(of: nghttp2_nv.self, capacity: max(entries.count, 1)) { pairs in
      for (index, entry) in entries.enumerated() {
        let name = (memory + entry.start).assumingMemoryBound(to: UInt8.self)
        (pairs.baseAddress! + index).initialize(
          to: nghttp2_nv(
            name: name, value: name + entry.nameCount, namelen: entry.nameCount, valuelen: entry.valueCount,
            flags: UInt8(NGHTTP2_NV_FLAG_NONE.rawValue)))
      }
      return body(pairs.baseAddress!, entries.count)
    }
  }

  private func grow(to needed: Int) {
    let larger = max(capacity * 2, needed)
    let fresh = UnsafeMutableRawPointer.allocate(byteCount: larger, alignment: 8)
    fresh.copyMemory(from: memory, byteCount: used)
    memory.deallocate()
    memory = fresh
    capacity = larger
  }
}

/// Constant header fields, stored permanently and sent without copying.
struct StaticHeaders: @unchecked Sendable {
  let base: UnsafeMutablePointer<nghttp2_nv>
  let count: Int

  /// Creates the fields. Their memory is never freed.
  init(_ fields: [(StaticString, StaticString)]) {
    base = .allocate(capacity: fields.count)
    count = fields.count
    let flags = NGHTTP2_NV_FLAG_NO_COPY_NAME.rawValue | NGHTTP2_NV_FLAG_NO_COPY_VALUE.rawValue
    for (index, field) in fields.enumerated() {
      (base + index).initialize(
        to: nghttp2_nv(
          name: UnsafeMutablePointer(mutating: field.0.utf8Start),
          value: UnsafeMutablePointer(mutating: field.1.utf8Start),
          namelen: field.0.utf8CodeUnitCount, valuelen: field.1.utf8CodeUnitCount, flags: UInt8(flags)))
    }
  }

  /// The usual headers of a gRPC response.
  static let answer = StaticHeaders([(":status", "200"), ("content-type", "application/grpc")])
  /// The usual headers of a gRPC response whose messages may be compressed.
  static let gzipAnswer = StaticHeaders([
    (":status", "200"), ("content-type", "application/grpc"), ("grpc-encoding", "gzip"),
  ])
  /// The usual trailers of a gRPC response.
  static let okTrailers = StaticHeaders([("grpc-status", "0")])
}
