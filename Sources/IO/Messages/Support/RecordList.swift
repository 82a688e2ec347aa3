import Bytes
package import CMessages
import Glibc

/// The records of a `ProduceRequest`, one after another in a single piece of memory.
///
/// A request can hold thousands. As `NewswireV1.Record`s, each key, value and header would be an object of its own, which
/// takes longer to make and to free than all else that a broker does with a small record.
public struct RecordList: Sendable, ExpressibleByArrayLiteral {
  private var storage: ByteStorage?
  /// The memory that the records take, in bytes.
  public private(set) var byteCount = 0
  /// The number of records.
  public private(set) var count = 0
  /// The number of headers of all records.
  public private(set) var headersCount = 0

  /// Creates a list with copies of the records.
  public init(_ records: [NewswireV1.Record]) {
    guard !records.isEmpty else { return }
    let arena = Arena.ofThisThread
    defer { arena.reset() }
    let (count, first) = arena.messages(records)
    CValue.assign(&self, first, count)
  }

  /// Creates a list with copies of the records.
  public init(arrayLiteral records: NewswireV1.Record...) { self.init(records) }

  /// True if there are no records.
  public var isEmpty: Bool { count == 0 }

  /// The size of all keys and values, also those of headers.
  public var contentBytes: Int { byteCount - count * Entry.overheadBytes - headersCount * Headers.overheadBytes }

  /// Calls `body` with the records, which are valid only during the call.
  @inlinable
  public func withEntries<R, E: Error>(_ body: (Entries) throws(E) -> R) throws(E) -> R {
    defer { withExtendedLifetime(self) {} }
    return try body(entries)
  }

  @usableFromInline var entries: Entries { Entries(position: storage.map { UnsafeRawPointer($0.base) }, end: count) }
}

extension RecordList: Hashable {
  /// True if both have the same records.
  public static func == (lhs: Self, rhs: Self) -> Bool { lhs.bytes == rhs.bytes }

  /// Feeds the records to the hasher.
  public func hash(into hasher: inout Hasher) { hasher.combine(bytes) }

  private var bytes: ByteSlice { storage.map { ByteSlice($0, count: byteCount) } ?? .empty }
}

// MARK: Reading

extension RecordList {
  /// A record in the list's memory: a `Head`, the key, the value, and the headers.
  public struct Entry {
    fileprivate struct Head {
      let offset: Int64
      let timestampMs: Int64
      let lengths: Lengths
      let headersCount: Int32
      /// Includes the head.
      let byteCount: Int32
    }

    fileprivate static var overheadBytes: Int { MemoryLayout<Head>.size }

    fileprivate let start: UnsafeRawPointer
    /// Its position in the list.
    public let index: Int

    fileprivate var head: Head { start.loadUnaligned(as: Head.self) }
    /// The time of the event; 0 if it has none.
    public var timestampMs: Int64 { head.timestampMs }
    /// Nil if it is not there.
    public var key: UnsafeRawBufferPointer? { head.lengths.key(at: start + Self.overheadBytes) }
    /// Nil if it is not there.
    public var value: UnsafeRawBufferPointer? { head.lengths.value(at: start + Self.overheadBytes) }
    /// The headers, in order.
    public var headers: Headers {
      Headers(position: start + Self.overheadBytes + head.lengths.sum, count: Int(head.headersCount))
    }
    /// The size of its key and value, and those of its headers.
    public var contentBytes: Int { Int(head.byteCount) - Self.overheadBytes - headers.count * Headers.overheadBytes }
  }

  /// The records, in order.
  public struct Entries: Sequence, IteratorProtocol {
    fileprivate var position: UnsafeRawPointer?
    fileprivate let end: Int
    fileprivate var index = 0

    /// The number of records left.
    public var underestimatedCount: Int { end - index }

    /// The next record; nil after the last.
    public mutating func next() -> Entry? {
      guard index < end, let start = position else { return nil }
      let entry = Entry(start: start, index: index)
      (position, index) = (start + Int(entry.head.byteCount), index + 1)
      return entry
    }
  }

  /// A record's headers. Each is its `Lengths`, the key and the value.
  public struct Headers: Sequence, IteratorProtocol {
    fileprivate static var overheadBytes: Int { MemoryLayout<Lengths>.size }

    fileprivate var position: UnsafeRawPointer
    /// The number of headers left.
    public fileprivate(set) var count: Int

    /// The next header, whose key is UTF-8; nil after the last.
    public mutating func next() -> RecordPacker.Header? {
      guard count > 0 else { return nil }
      let (lengths, start) = (position.loadUnaligned(as: Lengths.self), position + Self.overheadBytes)
      (position, count) = (start + lengths.sum, count - 1)
      return (UnsafeRawBufferPointer(start: start, count: Int(lengths.key)), lengths.value(at: start))
    }
  }
}

/// The lengths of a key and the value that follows it; -1 for one that is not there.
private struct Lengths {
  let key: Int32
  let value: Int32

  init(_ key: UnsafeRawBufferPointer?, _ value: UnsafeRawBufferPointer?) {
    (self.key, self.value) = (Int32(key?.count ?? -1), Int32(value?.count ?? -1))
  }

  var sum: Int { Int(max(key, 0)) + Int(max(value, 0)) }

  func key(at start: UnsafeRawPointer) -> UnsafeRawBufferPointer? {
    key < 0 ? nil : UnsafeRawBufferPointer(start: start, count: Int(key))
  }

  func value(at start: UnsafeRawPointer) -> UnsafeRawBufferPointer? {
    value < 0 ? nil : UnsafeRawBufferPointer(start: start + Int(max(key, 0)), count: Int(value))
  }
}

// MARK: From and to protobuf-c

extension CValue {
  package static func assign(
    _ target: inout RecordList, _ first: UnsafeMutablePointer<UnsafeMutablePointer<Newswire__V1__Record>?>?,
    _ count: Int
  ) {
    target.assign(UnsafeBufferPointer(start: first, count: count))
  }
}

extension RecordList {
  /// Replaces the records, in the same memory if nobody else uses it.
  fileprivate mutating func assign(_ records: UnsafeBufferPointer<UnsafeMutablePointer<Newswire__V1__Record>?>) {
    (byteCount, count, headersCount) = (0, 0, 0)
    for case let record? in records {
      byteCount += record.pointee.listedBytes
      count += 1
      headersCount += record.pointee.n_headers
    }
    if !isKnownUniquelyReferenced(&storage) || storage?.capacity ?? 0 < byteCount {
      storage = isEmpty ? nil : ByteStorage(capacity: byteCount)
    }
    guard var cursor = storage.map({ Cursor(position: $0.base) }) else { return }
    for case let record? in records { cursor.write(record.pointee) }
  }
}

/// A write position in memory that is known to be large enough.
private struct Cursor {
  var position: UnsafeMutableRawPointer

  mutating func write(_ record: Newswire__V1__Record) {
    let (start, key, value) = (position, record.keyBytes, record.valueBytes)
    position += RecordList.Entry.overheadBytes
    write(key)
    write(value)
    for case let header? in record.allHeaders { write(header.pointee) }
    let head = RecordList.Entry.Head(
      offset: record.offset, timestampMs: record.timestamp_ms, lengths: Lengths(key, value),
      headersCount: Int32(record.n_headers), byteCount: Int32(position - start))
    start.storeBytes(of: head, as: RecordList.Entry.Head.self)
  }

  private mutating func write(_ header: Newswire__V1__Header) {
    let (key, value) = (header.keyBytes, header.valueBytes)
    position.storeBytes(of: Lengths(key, value), as: Lengths.self)
    position += RecordList.Headers.overheadBytes
    write(key)
    write(value)
  }

  private mutating func write(_ bytes: UnsafeRawBufferPointer?) {
    guard let bytes, let source = bytes.baseAddress else { return }
    position.copyMemory(from: source, byteCount: bytes.count)
    position += bytes.count
  }
}

extension Newswire__V1__Record {
  fileprivate var keyBytes: UnsafeRawBufferPointer? {
    key_presence_case == NEWSWIRE__V1__RECORD__KEY_PRESENCE_KEY ? .init(start: key.data, count: key.len) : nil
  }

  fileprivate var valueBytes: UnsafeRawBufferPointer? {
    value_presence_case == NEWSWIRE__V1__RECORD__VALUE_PRESENCE_VALUE ? .init(start: value.data, count: value.len) : nil
  }

  fileprivate var allHeaders: UnsafeBufferPointer<UnsafeMutablePointer<Newswire__V1__Header>?> {
    UnsafeBufferPointer(start: headers, count: n_headers)
  }

  /// The memory that it takes in a list.
  fileprivate var listedBytes: Int {
    var bytes = RecordList.Entry.overheadBytes + Lengths(keyBytes, valueBytes).sum
    for case let header? in allHeaders {
      bytes += RecordList.Headers.overheadBytes + Lengths(header.pointee.keyBytes, header.pointee.valueBytes).sum
    }
    return bytes
  }
}

extension Newswire__V1__Header {
  fileprivate var keyBytes: UnsafeRawBufferPointer { .init(start: key, count: key.map { strlen($0) } ?? 0) }

  fileprivate var valueBytes: UnsafeRawBufferPointer? {
    value_presence_case == NEWSWIRE__V1__HEADER__VALUE_PRESENCE_VALUE ? .init(start: value.data, count: value.len) : nil
  }
}

extension Arena {
  /// The structs refer to the list's memory.
  package func messages(
    _ list: RecordList
  ) -> (Int, UnsafeMutablePointer<UnsafeMutablePointer<Newswire__V1__Record>?>?) {
    guard !list.isEmpty else { return (0, nil) }
    let structs = allocate(Newswire__V1__Record.self, list.count)
    let pointers = allocate(UnsafeMutablePointer<Newswire__V1__Record>?.self, list.count)
    for entry in list.entries {
      var record = Newswire__V1__Record(
        offset: entry.head.offset, timestampMs: entry.timestampMs, key: entry.key, value: entry.value)
      if entry.headers.count > 0 { (record.n_headers, record.headers) = array(Array(entry.headers), header) }
      (structs + entry.index).initialize(to: record)
      (pointers + entry.index).initialize(to: structs + entry.index)
    }
    return (list.count, pointers)
  }
}
