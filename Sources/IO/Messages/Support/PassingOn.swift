public import Bytes

/// Any message, not decoded. A broker that only passes records on receives answers in this form.
public struct RawMessage: Message {
  /// No `.proto` file has it.
  public static let messageName = "a message that is not decoded"
  /// The whole message.
  public var wirePayload = Payload.none
  /// The same, unless it has been set to a part of a file.
  public var bytes: ByteSlice { wirePayload.slice ?? .empty }

  /// Creates an empty message.
  public init() {}
  /// Refers to `bytes`, whatever they are.
  public init(decoding bytes: ByteSlice) { decode(bytes) }
  /// Refers to `bytes`, whatever they are.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) -> Int {
    wirePayload = .bytes(bytes)
    return 0
  }
  /// The message as it was received.
  public func encoded() -> EncodedMessage { EncodedMessage(head: .empty, payload: wirePayload) }
}

extension Method {
  /// The same method, for a caller that decodes the responses itself.
  public var raw: Method<Request, RawMessage> { Method<Request, RawMessage>(path: path, kind: kind) }
}

extension NewswireV1.ConsumeResponse {
  /// Decodes all but the plain records, which are copied as they are. Only their structure is checked.
  public static func decode(apart bytes: ByteSlice) throws(MessageError) -> (Self, PackedRecords) {
    let (rest, records) = try PackedRecords.cut(.consumed, from: bytes)
    return (try Self(decoding: rest), records)
  }
}

extension NewswireV1.FetchResponse {
  /// Decodes all but the plain records of each partition, which are copied as they are. Only their structure is checked.
  public static func decode(apart bytes: ByteSlice) throws(MessageError) -> (Self, [PackedRecords]) {
    var partitions: [NewswireV1.FetchedPartition] = []
    var records: [PackedRecords] = []
    let (rest, _) = try bytes.cut(field: partitionsField) { (contents) throws(MessageError) in
      let partition = try PackedRecords.cut(.fetched, from: bytes[contents])
      partitions.append(try NewswireV1.FetchedPartition(decoding: partition.rest))
      records.append(partition.records)
    }
    var response = try Self(decoding: rest)
    response.partitions = partitions
    return (response, records)
  }
}

extension PackedRecords {
  private static let headersField: UInt32 = 5

  fileprivate static func cut(
    _ field: Field, from message: ByteSlice
  ) throws(MessageError) -> (rest: ByteSlice, records: PackedRecords) {
    var partsCount = 0
    let (rest, pieces) = try message.withUnsafeBytes { bytes throws(MessageError) in
      try message.cut(field: field.rawValue) { (record) throws(MessageError) in
        partsCount += 1
        try forEach(headersField, in: .init(rebasing: bytes[record])) { _, _ in partsCount += 1 }
      }
    }
    // A reader may be slow to take them, and must not hold the memory for received messages meanwhile.
    let bytes = ByteSlice(joining: pieces).withUnsafeBytes(ByteSlice.init(copying:))
    return (rest, PackedRecords(bytes: bytes, weight: bytes.count + surcharge * partsCount))
  }
}

extension ByteSlice {
  /// Separates a repeated field of messages from the rest of this message. `body` is told where each one's contents are.
  fileprivate func cut(
    field: UInt32, _ body: (Range<Int>) throws(MessageError) -> Void
  ) throws(MessageError) -> (rest: ByteSlice, field: [ByteSlice]) {
    var rest: [ByteSlice] = []
    var pieces: [ByteSlice] = []
    /// The latest occurrences that follow each other. Usually, all do.
    var run = 0..<0
    try withUnsafeBytes { bytes throws(MessageError) in
      try forEach(field, in: bytes) { (start, contents) throws(MessageError) in
        try body(contents)
        guard start > run.upperBound else { return run = run.lowerBound..<contents.upperBound }
        if !run.isEmpty { pieces.append(self[run]) }
        rest.append(self[run.upperBound..<start])
        run = start..<contents.upperBound
      }
    }
    guard !run.isEmpty else { return (self, []) }
    if run.upperBound < count { rest.append(self[run.upperBound..<count]) }
    return (ByteSlice(joining: rest), pieces + [self[run]])
  }
}

/// Calls `body` for each occurrence of a field of messages, with the position of its tag and the range of its contents.
private func forEach(
  _ field: UInt32, in message: UnsafeRawBufferPointer, _ body: (Int, Range<Int>) throws(MessageError) -> Void
) throws(MessageError) {
  guard let first = message.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return }
  var reader = WireReader(first, first + message.count)
  while !reader.isAtEnd {
    let start = reader.position - first
    guard let (number, wireType) = reader.tag() else { throw .brokenField }
    if number == field {
      guard wireType == 2, let contents = reader.lengthPrefixed() else { throw .brokenField }
      let end = reader.position - first
      try body(start, end - contents.count..<end)
    } else if !reader.skip(wireType: wireType) {
      throw .brokenField
    }
  }
}

extension MessageError {
  fileprivate static let brokenField = MessageError(message: "a field is cut off, or has the wrong wire type")
}
