internal import Glibc
internal import NewswireClient
internal import Synchronization

/// Writes records to standard output as they arrive, up to a maximum number.
final class RecordOutput: Sendable {
  private struct State {
    var text: RecordText
    var progress = Progress("read", beside: STDOUT_FILENO)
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

  /// Writes the records of all batches, up to the maximum.
  func drain(_ batches: ConsumedBatches) async throws {
    for try await batch in batches {
      guard try write(batch) else { return }
    }
  }

  /// Writes all records, up to the maximum. Returns the last one if the maximum was reached or the task cancelled.
  func drain(_ records: ConsumedRecords) async throws -> ConsumedRecord? {
    for try await record in records {
      let isLast = try write(record)
      if isLast || Task.isCancelled { return record }
    }
    return nil
  }

  /// Removes the progress line.
  func finish() { state.withLock { $0.progress.clear() } }

  private struct Enough: Error {}

  /// Returns false if no more records are wanted.
  private func write(_ batch: ConsumedBatch) throws -> Bool {
    try state.withLock { state in
      do {
        try batch.forEachRecord { record in
          guard state.records < recordsMax else { throw Enough() }
          state.records += 1
          state.text.add(
            batch.partition, offset: record.offset, timestamp: record.timestamp, key: record.key, value: record.value,
            headers: record.headers)
          // A compressed batch can stand for gigabytes.
          if state.text.bytes.count >= 1 << 20 { try flush(&state) }
        }
      } catch is Enough {}
      try flush(&state)
      state.positions[batch.partition] = batch.nextOffset
      return state.records < recordsMax
    }
  }

  /// Returns true if this was the last record wanted.
  private func write(_ record: ConsumedRecord) throws -> Bool {
    try state.withLock { state in
      state.records += 1
      let partition = TopicPartition(record.topic, record.partition)
      lend(record.key) { key in
        lend(record.value) { value in
          state.text.add(
            partition, offset: record.offset, timestamp: record.timestamp, key: key, value: value,
            headers: record.headers)
        }
      }
      try flush(&state)
      state.positions[partition] = record.offset + 1
      return state.records >= recordsMax
    }
  }

  private func lend(_ bytes: [UInt8]?, _ body: (UnsafeRawBufferPointer?) -> Void) {
    if let bytes { bytes.withUnsafeBytes { body($0) } } else { body(nil) }
  }

  private func flush(_ state: inout State) throws {
    state.bytes += Int64(state.text.bytes.count)
    try state.text.bytes.withUnsafeBytes { try StandardStreams.write($0, to: STDOUT_FILENO) }
    state.text.removeAll()
    state.progress.update(records: state.records, bytes: state.bytes)
  }
}
