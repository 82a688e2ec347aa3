public import Model

/// The reason why bytes are not a valid record batch.
public enum RecordBatchError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The bytes end before the batch is complete.
  case truncated(have: Int, need: Int)
  /// There are extra bytes after the batch.
  case trailingBytes(Int)
  /// There is no batch where one is required.
  case empty
  /// There are more batches than allowed in one request.
  case tooManyBatches(Int)
  /// The format version is not Kafka's magic 2.
  case unsupportedMagic(Int8)
  /// The length is impossible for a batch.
  case invalidLength(Int32)
  /// A header field, by its name in Kafka's format, has an impossible value.
  case invalidField(String, Int64)
  /// The checksum does not match the bytes.
  case checksumMismatch(stated: UInt32, computed: UInt32)
  /// The compression codec is undefined.
  case unknownCodec(Int)
  /// This process does not support the codec.
  case codecUnavailable(CompressionCodec)
  /// The records could not be decompressed, for this reason.
  case decompressionFailed(String)
  /// The codec has found no memory, which says nothing about the batch.
  case outOfMemory(CompressionCodec)
  /// `recordsCount` and `lastOffsetDelta` are inconsistent.
  case countMismatch(recordsCount: Int32, lastOffsetDelta: Int32)
  /// The record at this index is malformed.
  case invalidRecord(index: Int, RecordFault)
  /// The record at this index is too large to be delivered to a consumer.
  case recordTooLarge(index: Int, bytes: Int)
  /// The record at this index has too many headers.
  case tooManyHeaders(index: Int, count: Int)
  /// The header's maximum timestamp is not that of the newest record.
  case maxTimestampMismatch(stated: Timestamp, found: Timestamp)

  /// Describes the problem.
  public var description: String {
    switch self {
    case .truncated(let have, let need): "the record batch is cut short: \(have) bytes are there, \(need) are needed"
    case .trailingBytes(let count): "\(count) bytes follow the end of the record batch"
    case .empty: "there is no record batch"
    case .tooManyBatches(let countMax): "there are more than \(countMax) record batches"
    case .unsupportedMagic(let magic): "the record batch has format version (magic) \(magic); only 2 is supported"
    case .invalidLength(let length): "the record batch states a length of \(length), which no batch can have"
    case .invalidField(let name, let value): "the record batch's \(name) is \(value), which is invalid"
    case .checksumMismatch(let stated, let computed):
      "the record batch's checksum is \(computed), but it states \(stated): its bytes were changed in transit"
    case .unknownCodec(let number): "the record batch names compression codec \(number), which does not exist"
    case .codecUnavailable(let codec): "compression with \(codec) is not available here"
    case .decompressionFailed(let reason): "the records cannot be decompressed: \(reason)"
    case .outOfMemory(let codec): "no memory is left for \(codec)"
    case .countMismatch(let count, let delta):
      "the record batch states \(count) records, but a last offset delta of \(delta); it must be one less"
    case .invalidRecord(let index, let fault):
      "record \(index) of the batch is \(fault == .missingKey ? "refused" : "malformed"): \(fault)"
    case .recordTooLarge(let index, let bytes):
      "record \(index) of the batch has \(bytes) bytes; at most \(TopicConfiguration.messageBytesLimit) are allowed"
    case .tooManyHeaders(let index, let count):
      "record \(index) of the batch has \(count) headers; at most \(TopicConfiguration.headersMax) are allowed"
    case .maxTimestampMismatch(let stated, let found):
      "the record batch states \(stated) as its newest timestamp, but its newest record has \(found)"
    }
  }

  /// The error reason reported when a client sends such a batch.
  public var reason: ErrorReason {
    switch self {
    case .unsupportedMagic: .unsupportedVersion
    case .unknownCodec, .codecUnavailable: .unsupportedCompression
    case .tooManyBatches, .recordTooLarge, .tooManyHeaders: .messageTooLarge
    case .outOfMemory: .resourceExhausted
    case .invalidRecord(_, .missingKey): .invalidRequest
    default: .corruptRecordBatch
    }
  }
}

/// The reason why a record in a batch is malformed.
public enum RecordFault: Hashable, Sendable, CustomStringConvertible {
  /// A number or length extends past the end of the records.
  case cutShort
  /// A number is longer than its type allows.
  case overlongNumber
  /// A length or count is negative or larger than the record can hold.
  case impossibleLength(Int64)
  /// The record's fields do not add up to its stated length.
  case lengthMismatch(stated: Int, used: Int)
  /// The record's offset is not the expected one.
  case offsetGap(expected: Int32, found: Int32)
  /// The base timestamp plus the delta overflows.
  case timestampOverflow
  /// A header has no name.
  case headerWithoutKey
  /// The record has no key, but its topic is compacted.
  case missingKey
  /// There are extra bytes after the last record.
  case trailingBytes(Int)

  /// Describes the problem.
  public var description: String {
    switch self {
    case .cutShort: "it ends too early"
    case .overlongNumber: "a number has too many bytes"
    case .impossibleLength(let length): "it states a length or count of \(length)"
    case .lengthMismatch(let stated, let used): "it states \(stated) bytes, but its parts take \(used)"
    case .offsetGap(let expected, let found): "its offset delta is \(found) instead of \(expected)"
    case .timestampOverflow: "its timestamp is beyond what a number can hold"
    case .headerWithoutKey: "a header has no name"
    case .missingKey: "it has no key, but the topic is compacted by key"
    case .trailingBytes(let count): "\(count) bytes follow the last record"
    }
  }
}
