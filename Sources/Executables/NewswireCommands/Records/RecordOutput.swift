internal import Glibc
internal import NewswireClient
internal import Synchronization

/// Writes records to standard output as they arrive, up to a maximum number.
final class RecordOutput: Sendable {
  private struct State {
    var text: RecordText
    var progress = ProgressLine(beside: STDOUT_FILENO)
    var records: Int64 = 0
    var bytes: Int64 = 0
    /// The offset after the last record written, by partition.
    var positions: [TopicPartition: Int64] = [:]
  }

  private let recordsMax: Int64
  private let state: Mutex<State>

  init(_ format: RecordFormat, keySeparator: String?, recordsMax: Int?) {
    self.recordsMax = recordsMax.map { Int64($0) } ?? .max
    state = Mutex(State(text: RecordText(format, keySeparator: keySeparator)))
  }

  /// The offset after the last record written, by partition.
  var positions: [TopicPartition: Int64] { state.withLock { $0.positions } }

  /// Writes the records of all batches, up to the maximum. If that is reached, calls `reached` with the last record,
  /// whose batch does not count as processed.
  func drain(_ batches: ConsumedBatches, reached: (ConsumedRecord) async throws -> Void = { _ in }) async throws {
    for try await batch in batches {
      if let last = try write(batch) { return try await reached(last) }
    }
  }

  /// Removes the progress line.
  func finish() { state.withLock { $0.progress.clear() } }

  private struct Enough: Error { let last: ConsumedRecord }

  /// Returns the last record that is wanted, if it is in this batch.
  private func write(_ batch: ConsumedBatch) throws -> ConsumedRecord? {
    try state.withLock { state in
      do {
        try batch.forEachRecord { record in
          state.records += 1
          state.text.add(
            batch.partition, offset: record.offset, timestamp: record.timestamp, key: record.key, value: record.value,
            headers: record.headers)
          guard state.records < recordsMax else { throw Enough(last: batch.copy(of: record)) }
          // A compressed batch can stand for gigabytes.
          if state.text.bytes.count >= 1 << 20 { try flush(&state) }
        }
      } catch let enough as Enough {
        try flush(&state)
        return enough.last
      }
      try flush(&state)
      state.positions[batch.partition] = batch.nextOffset
      return nil
    }
  }

  private func flush(_ state: inout State) throws {
    state.bytes += Int64(state.text.bytes.count)
    try state.text.bytes.withUnsafeBytes { try StandardStreams.write($0, to: STDOUT_FILENO) }
    state.text.removeAll()
    state.progress.update(records: state.records, "read", bytes: state.bytes)
  }
}
