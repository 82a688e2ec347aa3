internal import Model
internal import RecordBatch

/// The form in which an idle log keeps its producers, about a fifth of their usual size. It never leaves the process.
///
/// First the oldest of the times at which a producer was last seen; all times count from it. Then for each producer: its
/// id, when it was last seen, and the number of its batches. For each batch: how its fields differ from the batch before.
extension PackedNumbers {
  private typealias Fields = SIMD8<Int64>
  private static let fieldsCount = 6

  init(producers: [ProducerID: ProducerStates.Producer]) {
    let oldest = producers.values.lazy.map(\.lastSeen.rawValue).min() ?? 0
    var (numbers, before) = ([oldest], Fields.zero)
    for (id, producer) in producers {
      numbers += [id.rawValue, producer.lastSeen.rawValue &- oldest, Int64(producer.batches.count)]
      for batch in producer.batches {
        let fields = Fields(
          Int64(batch.epoch.rawValue), Int64(batch.firstSequence), Int64(batch.lastSequence),
          Int64(batch.lastOffsetDelta), batch.baseOffset.rawValue, batch.maxTimestamp.rawValue &- oldest, 0, 0)
        for index in 0..<Self.fieldsCount { numbers.append(fields[index] &- before[index]) }
        before = fields
      }
    }
    self.init(numbers)
  }

  /// Tells whether any producer has expired, without unpacking them.
  var oldestLastSeen: Timestamp? { first.map { Timestamp($0) } }

  func unpackedProducers() -> [ProducerID: ProducerStates.Producer] {
    var (numbers, fields) = (unpacked()[...], Fields.zero)
    var producers: [ProducerID: ProducerStates.Producer] = [:]
    let oldest = numbers.removeFirst()
    while let id = numbers.popFirst() {
      let lastSeen = Timestamp(oldest &+ numbers.removeFirst())
      let batches = (0..<numbers.removeFirst()).map { _ in
        for index in 0..<Self.fieldsCount { fields[index] &+= numbers.removeFirst() }
        return ProducerStates.Batch(
          epoch: ProducerEpoch(Int16(fields[0])), firstSequence: Int32(fields[1]), lastSequence: Int32(fields[2]),
          lastOffsetDelta: Int32(fields[3]), baseOffset: Offset(fields[4]), maxTimestamp: Timestamp(oldest &+ fields[5])
        )
      }
      producers[ProducerID(id)] = ProducerStates.Producer(batches: batches, lastSeen: lastSeen)
    }
    return producers
  }
}
