public import Model
internal import RecordBatch

/// The format of Newswire's own files: a header with the kind, version, length and checksum, followed by the body.
///
/// Layout, big-endian: kind u32, version u16, zero u16, body length u32, CRC-32C u32 of everything else, body.
public enum SealedFile {
  /// The size of the header.
  static let headBytes = 16
  /// The maximum size of what `sealTwice` stores twice.
  private static let twiceBytesMax = 64 << 10

  /// Encodes a file with this body.
  public static func seal(kind: UInt32, version: UInt16, body: [UInt8]) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(headBytes + body.count)
    bytes.appendBigEndian(kind)
    bytes.appendBigEndian(version)
    bytes.appendBigEndian(UInt16(0))
    bytes.appendBigEndian(UInt32(body.count))
    bytes.appendBigEndian(UInt32(0))
    bytes.append(contentsOf: body)
    let checksum = checksum(of: bytes)
    bytes.withUnsafeMutableBytes { $0.storeBigEndian(checksum, at: 12) }
    return bytes
  }

  /// Verifies a file and returns its version and body. `name` is used in errors.
  public static func open(
    _ bytes: [UInt8], kind: UInt32, versionMax: UInt16, name: String
  ) throws(LogFailure) -> (version: UInt16, body: [UInt8]) {
    func damaged(_ position: Int, _ finding: String) -> LogFailure {
      .damaged(file: name, position: position, finding: finding)
    }
    guard bytes.count >= headBytes else { throw damaged(bytes.count, "it has only \(bytes.count) bytes") }
    func number<T: FixedWidthInteger & BitwiseCopyable>(_ type: T.Type, at offset: Int) -> T {
      bytes.withUnsafeBytes { $0.bigEndian(type, at: offset) }
    }
    guard number(UInt32.self, at: 0) == kind else { throw damaged(0, "it is not a file of this kind") }
    let length = Int(number(UInt32.self, at: 8))
    guard length == bytes.count - headBytes else {
      throw damaged(8, "it states \(length) bytes and has \(bytes.count - headBytes)")
    }
    guard number(UInt32.self, at: 12) == checksum(of: bytes) else { throw damaged(12, "its checksum is wrong") }
    let version = number(UInt16.self, at: 4)
    guard version >= 1, version <= versionMax else { throw .unsupportedVersion(file: name, version: version) }
    return (version, Array(bytes[headBytes...]))
  }

  // MARK: Two copies

  /// Encodes a file of which one intact half is enough, so that it survives flipped bits. A large one is stored only
  /// once.
  public static func sealTwice(kind: UInt32, version: UInt16, body: [UInt8]) -> [UInt8] {
    let sealed = seal(kind: kind, version: version, body: body)
    return sealed.count <= twiceBytesMax ? sealed + sealed : sealed
  }

  /// Like `open`, for files by `sealTwice` and by `seal`.
  public static func openEither(
    _ bytes: [UInt8], kind: UInt32, versionMax: UInt16, name: String
  ) throws(LogFailure) -> (version: UInt16, body: [UInt8]) {
    func open(_ part: ArraySlice<UInt8>) throws(LogFailure) -> (version: UInt16, body: [UInt8]) {
      try self.open(Array(part), kind: kind, versionMax: versionMax, name: name)
    }
    guard let (first, second) = copies(in: bytes) else { return try open(bytes[...]) }
    do { return try open(first) } catch {
      // A file with one copy may look like two.
      guard let intact = (try? open(second)) ?? (try? open(bytes[...])) else { throw error }
      return intact
    }
  }

  /// True if the file's two copies are equal, or if it has only one.
  static func isWhole(_ bytes: [UInt8]) -> Bool { copies(in: bytes).map { $0.first == $0.second } ?? true }

  /// The two copies in a file; nil if neither half states that it is one.
  private static func copies(in bytes: [UInt8]) -> (first: ArraySlice<UInt8>, second: ArraySlice<UInt8>)? {
    let half = bytes.count / 2
    guard half >= headBytes, half <= twiceBytesMax, bytes.count.isMultiple(of: 2) else { return nil }
    let lengths = bytes.withUnsafeBytes { bytes in [0, half].map { Int(bytes.bigEndian(UInt32.self, at: $0 + 8)) } }
    return lengths.contains(half - headBytes) ? (bytes[..<half], bytes[half...]) : nil
  }

  private static func checksum(of bytes: [UInt8]) -> UInt32 {
    bytes.withUnsafeBytes { bytes in
      var checksum = CRC32C()
      checksum.update(bytes.part(0..<12))
      checksum.update(bytes.part(headBytes..<bytes.count))
      return checksum.value
    }
  }
}

/// Parses the body of a sealed file, checking the bounds at every step.
public struct BodyReader {
  private let body: [UInt8]
  private let name: String
  private var position = 0

  /// Creates a reader for `body`; `name` is the file's name, used in errors.
  public init(_ body: [UInt8], name: String) {
    self.body = body
    self.name = name
  }

  /// Reads a big-endian integer.
  public mutating func number<T: FixedWidthInteger & BitwiseCopyable>(_ type: T.Type) throws(LogFailure) -> T {
    let size = MemoryLayout<T>.size
    guard body.count - position >= size else { throw fault("it ends in the middle of a field") }
    defer { position += size }
    return body.withUnsafeBytes { $0.bigEndian(type, at: position) }
  }

  /// Reads the count of a list whose elements take at least `bytesEach`, and checks it against the remaining bytes.
  public mutating func count(bytesEach: Int) throws(LogFailure) -> Int {
    let count = Int(try number(UInt32.self))
    guard count <= (body.count - position) / bytesEach else { throw fault("it states an impossible count of \(count)") }
    return count
  }

  /// Reads `count` bytes.
  public mutating func bytes(_ count: Int) throws(LogFailure) -> [UInt8] {
    guard count >= 0, body.count - position >= count else { throw fault("it ends in the middle of a field") }
    defer { position += count }
    return Array(body[position..<position + count])
  }

  /// Throws if there are unread bytes.
  public func finish() throws(LogFailure) {
    guard position == body.count else { throw fault("\(body.count - position) bytes are left over") }
  }

  /// An error that reports `finding` at the current position.
  public func fault(_ finding: String) -> LogFailure {
    .damaged(file: name, position: SealedFile.headBytes + position, finding: finding)
  }
}

extension TopicPartition {
  /// The bytes that `append(to:)` adds.
  public static let encodedBytes = 20

  /// Reads what `append(to:)` wrote.
  public init(from reader: inout BodyReader) throws(LogFailure) {
    guard let topic = UUID128(bytes: try reader.bytes(16)) else { throw reader.fault("it names no topic") }
    self.init(topic: topic, partition: PartitionIndex(try reader.number(Int32.self)))
  }

  /// Appends the topic (16 bytes) and the partition (i32, big-endian).
  public func append(to body: inout [UInt8]) {
    body.appendBigEndian(topic.high)
    body.appendBigEndian(topic.low)
    body.appendBigEndian(partition.rawValue)
  }
}
