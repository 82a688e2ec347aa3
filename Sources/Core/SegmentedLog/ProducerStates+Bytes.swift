public import Model
internal import RecordBatch

/// The encoding of producers in a log's manifest, and in messages to a replica that receives only the log's end.
///
/// - count u32 of producers
/// - for each producer: id i64, time last seen i64, count u8 of batches, and 34 bytes for each batch
/// - highest epoch i64 of an internal writer, -1 if there is none
extension ProducerStates {
  private static let producerBytes = 17
  private static let batchBytes = 34

  /// The version of the format of `bytes`.
  private static let version: UInt16 = 1

  /// The encoding sent to other brokers, preceded by its own version u16.
  public var bytes: [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendBigEndian(Self.version)
    append(to: &bytes)
    return bytes
  }

  /// Decodes `bytes`, which describe the producers that wrote before `endOffset`. Throws if they are inconsistent.
  /// Returns no producers for an unknown version.
  public init(decoding bytes: [UInt8], before endOffset: Offset) throws(LogFailure) {
    var reader = BodyReader(bytes, name: "the leader's list of producers")
    guard try reader.number(UInt16.self) == Self.version else {
      self.init()
      return
    }
    try self.init(from: &reader, version: Manifest.version, endOffset: endOffset)
    try reader.finish()
  }

  func append(to body: inout [UInt8]) {
    body.appendBigEndian(UInt32(producers.count))
    for (id, producer) in producers.sorted(by: { $0.key < $1.key }) {
      body.appendBigEndian(id.rawValue)
      body.appendBigEndian(producer.lastSeen.rawValue)
      body.append(UInt8(producer.batches.count))
      for batch in producer.batches {
        body.appendBigEndian(batch.epoch.rawValue)
        body.appendBigEndian(batch.firstSequence)
        body.appendBigEndian(batch.lastSequence)
        body.appendBigEndian(batch.baseOffset.rawValue)
        body.appendBigEndian(batch.lastOffset.rawValue)
        body.appendBigEndian(batch.maxTimestamp.rawValue)
      }
    }
    body.appendBigEndian(writerEpoch ?? -1)
  }

  /// Up to version 5, each ID is followed by a flag u8, and all producers by a list of IDs (count u32, then i64 each).
  init(from reader: inout BodyReader, version: UInt16, endOffset: Offset) throws(LogFailure) {
    self.init()
    let count = try reader.count(bytesEach: Self.producerBytes + Self.batchBytes)
    var producers: [ProducerID: Producer] = [:]
    for _ in 0..<count {
      let id = ProducerID(try reader.number(Int64.self))
      if version < 6 { _ = try reader.number(UInt8.self) }
      let lastSeen = Timestamp(try reader.number(Int64.self))
      var batches: [Batch] = []
      for _ in 0..<(try reader.number(UInt8.self)) { batches.append(try Batch(from: &reader)) }
      let isOrdered = zip(batches, batches.dropFirst()).allSatisfy { $0.lastOffset < $1.baseOffset }
      guard let last = batches.last, isOrdered, last.lastOffset < endOffset,
        producers[id] == nil
      else { throw reader.fault("the batches of producer \(id) do not fit together") }
      producers[id] = Producer(batches: batches, lastSeen: lastSeen)
    }
    self.producers = producers
    if version < 6 { for _ in 0..<(try reader.count(bytesEach: 8)) { _ = try reader.number(Int64.self) } }
    let number = try reader.number(Int64.self)
    writerEpoch = number < 0 ? nil : number
  }
}

extension ProducerStates.Batch {
  fileprivate init(from reader: inout BodyReader) throws(LogFailure) {
    epoch = ProducerEpoch(try reader.number(Int16.self))
    firstSequence = try reader.number(Int32.self)
    lastSequence = try reader.number(Int32.self)
    baseOffset = Offset(try reader.number(Int64.self))
    let lastOffset = Offset(try reader.number(Int64.self))
    maxTimestamp = Timestamp(try reader.number(Int64.self))
    guard epoch.rawValue >= 0, firstSequence >= 0, lastSequence >= 0, baseOffset >= .zero, lastOffset >= baseOffset,
      let delta = Int32(exactly: lastOffset - baseOffset)
    else { throw reader.fault("a producer's batch has numbers that cannot be") }
    lastOffsetDelta = delta
  }
}
