public import Bytes
import CMessages

/// Records as they stand in a response: encoded, each with the tag of its field. Protobuf allows such bytes to be
/// appended to the rest of the message.
public struct PackedRecords: Sendable {
  /// The repeated fields that hold records, by their numbers.
  public enum Field: UInt32, Sendable {
    /// `ConsumeResponse.records`
    case consumed = 12
    /// `FetchedPartition.records`
    case fetched = 9
  }

  /// No records.
  public static let none = PackedRecords(bytes: .empty, weight: 0)
  /// What each record and header counts beyond its bytes. A message full of tiny ones would take its receiver too much
  /// memory: `WireCheck` refuses it.
  static let surcharge = 24

  /// The encoded records.
  public let bytes: ByteSlice
  /// How many bytes they count towards the size of a response: somewhat more than they have.
  public let weight: Int
}

extension PackedRecords {
  /// Copies `bytes` if they would keep much more memory alive than is counted: a reader may be slow to take them.
  fileprivate init(holding bytes: ByteSlice, weight: Int) {
    let isTight = bytes.storage?.capacity ?? 0 <= weight + weight / 4 + 64
    self.init(bytes: isTight ? bytes : bytes.withUnsafeBytes(ByteSlice.init(copying:)), weight: weight)
  }
}

extension NewswireV1.FetchResponse {
  static let partitionsField: UInt32 = 1

  /// The encoded response in pieces, with the bytes of each partition's `PackedRecords`. They are not copied.
  public func pieces(records: [[ByteSlice]]) -> [ByteSlice] {
    zip(partitions, records).flatMap { WireCodec.field(Self.partitionsField, holding: [$0.encoded().head] + $1) }
  }
}

/// Encodes records with protobuf-c from wherever their bytes lie, so that these are copied only once.
public struct RecordPacker: Sendable {
  /// A header of a record. Whatever in its key is not UTF-8, or is a NUL, becomes U+FFFD.
  public typealias Header = (key: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer?)

  private let field: PackedRecords.Field
  private let weightMax: Int
  private var storage: ByteStorage?
  private var count = 0
  /// How many more bytes are likely to come.
  private var expected = 0
  /// The weight of the records since the last `finish`.
  public private(set) var weight = 0

  /// Creates a packer for responses whose records weigh at most `weightMax`.
  public init(for field: PackedRecords.Field, weightMax: Int) {
    self.field = field
    self.weightMax = weightMax
  }

  /// Announces records that take this many bytes in a batch, so that memory for them is taken at once.
  public mutating func expect(_ bytes: Int) { expected = max(expected, bytes + bytes / 8) }

  /// Appends a record. Returns false and changes nothing if it is not the first and would exceed `weightMax`.
  public mutating func append(
    offset: Int64, timestampMs: Int64, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?, headers: [Header]
  ) -> Bool {
    var record = Newswire__V1__Record(offset: offset, timestampMs: timestampMs, key: key, value: value)
    guard !headers.isEmpty else { return append(&record) }
    let arena = Arena.ofThisThread
    defer { arena.reset() }
    (record.n_headers, record.headers) = arena.array(headers) { arena.header($0) }
    return append(&record)
  }

  private mutating func append(_ record: UnsafePointer<Newswire__V1__Record>) -> Bool {
    let size = newswire__v1__record__get_packed_size(record)
    let whole = WireCodec.fieldHeadBytes(field.rawValue, count: size) + size
    let added = whole + PackedRecords.surcharge * (1 + record.pointee.n_headers)
    guard count == 0 || weight + added <= weightMax else { return false }
    let target = (room(for: whole) + count).assumingMemoryBound(to: UInt8.self)
    newswire__v1__record__pack(record, target + WireCodec.putFieldHead(field.rawValue, count: size, at: target))
    (count, weight, expected) = (count + whole, weight + added, expected - whole)
    return true
  }

  /// The start of the records, with room for `more` bytes after them.
  private mutating func room(for more: Int) -> UnsafeMutableRawPointer {
    if isKnownUniquelyReferenced(&storage), let storage, count + more <= storage.capacity { return storage.base }
    let larger = ByteStorage(capacity: max(count + more, min(count + max(count, expected), weightMax)))
    if let storage { larger.base.copyMemory(from: storage.base, byteCount: count) }
    storage = larger
    return larger.base
  }

  /// Returns the records so far, and resets.
  public mutating func finish() -> PackedRecords {
    guard let storage = storage.take() else { return .none }
    defer { (count, weight) = (0, 0) }
    return PackedRecords(holding: ByteSlice(storage, count: count), weight: weight)
  }
}

extension Newswire__V1__Record {
  /// A record without headers that refers to `key` and `value`.
  init(offset: Int64, timestampMs: Int64, key: UnsafeRawBufferPointer?, value: UnsafeRawBufferPointer?) {
    self.init()
    newswire__v1__record__init(&self)
    (self.offset, timestamp_ms) = (offset, timestampMs)
    if let key { (key_presence_case, self.key) = (NEWSWIRE__V1__RECORD__KEY_PRESENCE_KEY, .init(key)) }
    if let value { (value_presence_case, self.value) = (NEWSWIRE__V1__RECORD__VALUE_PRESENCE_VALUE, .init(value)) }
  }
}

extension Arena {
  /// A header that refers to the given value.
  func header(_ header: RecordPacker.Header) -> UnsafeMutablePointer<Newswire__V1__Header>? {
    let wire = allocate(Newswire__V1__Header.self)
    newswire__v1__header__init(wire)
    let key = header.key.assumingMemoryBound(to: UInt8.self)
    wire.pointee.key = key.isText ? terminated(key) : string(String(decoding: key, as: UTF8.self))
    if let value = header.value {
      (wire.pointee.value_presence_case, wire.pointee.value) = (
        NEWSWIRE__V1__HEADER__VALUE_PRESENCE_VALUE, .init(value)
      )
    }
    return wire
  }
}

extension ProtobufCBinaryData {
  /// Refers to `bytes`, which protobuf-c only reads when it encodes.
  fileprivate init(_ bytes: UnsafeRawBufferPointer) {
    self.init(len: bytes.count, data: .init(mutating: bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)))
  }
}
