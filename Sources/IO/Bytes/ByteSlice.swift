/// Memory shared by slices. Its creator writes it before handing out the first slice, and again only when no slice
/// refers to it any more.
public final class ByteStorage: @unchecked Sendable {
  /// The first byte.
  public let base: UnsafeMutableRawPointer
  /// The size in bytes.
  public let capacity: Int
  private let release: (@Sendable (UnsafeMutableRawPointer, Int) -> Void)?

  /// Allocates `capacity` bytes of uninitialized memory.
  public convenience init(capacity: Int) {
    self.init(base: .allocate(byteCount: max(capacity, 1), alignment: 16), capacity: capacity, release: nil)
  }

  /// Wraps memory owned by someone else. `release` is called, on any thread, when no slice refers to it any more.
  public init(
    base: UnsafeMutableRawPointer, capacity: Int, release: (@Sendable (UnsafeMutableRawPointer, Int) -> Void)?
  ) {
    self.base = base
    self.capacity = capacity
    self.release = release
  }

  deinit {
    if let release { release(base, capacity) } else { base.deallocate() }
  }
}

/// A read-only range of bytes that keeps its memory alive. Messages and payloads are passed around in this form.
public struct ByteSlice: Sendable {
  /// The memory; nil only for the empty slice.
  public let storage: ByteStorage?
  /// The slice's start within the memory.
  public let offset: Int
  /// The number of bytes.
  public let count: Int

  /// The empty slice.
  public static let empty = ByteSlice()

  /// Creates an empty slice.
  public init() {
    storage = nil
    offset = 0
    count = 0
  }

  /// Creates a slice of `count` bytes starting at `offset`. The range must be within `storage`.
  public init(_ storage: ByteStorage, offset: Int = 0, count: Int) {
    precondition(offset >= 0 && count >= 0 && offset + count <= storage.capacity, "slice outside its storage")
    self.storage = storage
    self.offset = offset
    self.count = count
  }

  /// Creates a slice with a copy of `bytes`.
  public init(copying bytes: UnsafeRawBufferPointer) {
    guard let source = bytes.baseAddress, !bytes.isEmpty else {
      self.init()
      return
    }
    let storage = ByteStorage(capacity: bytes.count)
    storage.base.copyMemory(from: source, byteCount: bytes.count)
    self.init(storage, count: bytes.count)
  }

  /// Creates a slice with a copy of `bytes`.
  public init(_ bytes: [UInt8]) {
    self = bytes.withUnsafeBytes { ByteSlice(copying: $0) }
  }

  /// Creates a slice with the bytes of `parts`, one after another. A single part is not copied.
  public init(joining parts: [ByteSlice]) {
    guard parts.count > 1 else {
      self = parts.first ?? .empty
      return
    }
    let storage = ByteStorage(capacity: parts.reduce(0) { $0 + $1.count })
    var count = 0
    for part in parts {
      part.copy(to: storage.base + count)
      count += part.count
    }
    self.init(storage, count: count)
  }

  /// Consecutive slices of these sizes, without a copy; nil unless they are a division of exactly these bytes.
  public func divided(into sizes: [Int32]) -> [ByteSlice]? {
    guard sizes.allSatisfy({ $0 >= 0 }), sizes.reduce(0, { $0 + Int($1) }) == count else { return nil }
    var end = 0
    return sizes.map { size in
      end += Int(size)
      return self[end - Int(size)..<end]
    }
  }

  /// This slice and `next` as one, without a copy; nil unless one is empty, or `next` begins where this one ends.
  @usableFromInline func extended(by next: ByteSlice) -> ByteSlice? {
    if isEmpty || next.isEmpty { return isEmpty ? next : self }
    guard let storage, storage === next.storage, offset + count == next.offset else { return nil }
    return ByteSlice(storage, offset: offset, count: count + next.count)
  }

  /// True if there are no bytes.
  public var isEmpty: Bool { count == 0 }

  /// Calls `body` with the bytes, which are valid only during the call.
  @inlinable
  public func withUnsafeBytes<R, E: Error>(_ body: (UnsafeRawBufferPointer) throws(E) -> R) throws(E) -> R {
    try body(UnsafeRawBufferPointer(start: storage?.base.advanced(by: offset), count: count))
  }

  /// A part of this slice. `range` is relative to the slice's start and must be within it.
  public subscript(range: Range<Int>) -> ByteSlice {
    precondition(range.lowerBound >= 0 && range.upperBound <= count, "slice outside the slice")
    guard let storage else { return self }
    return ByteSlice(storage, offset: offset + range.lowerBound, count: range.count)
  }

  /// Copies the bytes to `target`, which must have room for them.
  public func copy(to target: UnsafeMutableRawPointer) {
    if let storage { target.copyMemory(from: storage.base + offset, byteCount: count) }
  }

  /// A copy of the bytes as an array.
  public var array: [UInt8] { withUnsafeBytes { Array($0) } }
}

extension ByteSlice: Hashable {
  /// True if both slices contain the same bytes.
  public static func == (lhs: ByteSlice, rhs: ByteSlice) -> Bool {
    lhs.count == rhs.count && lhs.withUnsafeBytes { a in rhs.withUnsafeBytes { b in a.elementsEqual(b) } }
  }
  /// Feeds the bytes to the hasher.
  public func hash(into hasher: inout Hasher) {
    withUnsafeBytes { hasher.combine(bytes: $0) }
  }
}
