internal import Bytes
internal import Compression
internal import Model
internal import RecordBatch

/// A leader refuses a whole request if it objects to one of its batches. To save the others, the request is divided.
extension ProduceSender {
  /// Sends the records of a refused request again in smaller requests. Returns false if that cannot help.
  func divide(_ turn: ProduceScheduler.Turn, _ error: NewswireError) -> Bool {
    guard failure == nil, let request = requests[turn.number], let parts = parts(of: request, refusedBy: error) else {
      return false
    }
    if error.reason == .messageTooLarge, let bytes = error.metadata["max_message_bytes"].flatMap({ Int($0) }) {
      // The accumulator counts uncompressed bytes. If no batch was too large as sent, the broker has unpacked them.
      let uncompressed = request.run.batches.reduce(0) { $0 + $1.writer.sizeInBytes }
      let wasRepacked = request.batches.allSatisfy { $0.count <= bytes }
      let ratio = wasRepacked ? 1 : max(1, Double(uncompressed) / Double(request.sizeInBytes))
      shared.limitBatches(of: request.partition.topic, to: Int(Double(min(max(bytes, 0), 1 << 30)) * ratio))
    }
    let sizes = parts.map(\.sizeInBytes)
    let numbers = scheduler.divide(turn.slot, turn.number, into: sizes, leader: leader(of: turn.slot))
    requests[turn.number] = nil
    for (number, part) in zip(numbers, parts) { requests[number] = part }
    return true
  }

  private func parts(of request: Request, refusedBy error: NewswireError) -> [Request]? {
    guard [.messageTooLarge, .invalidRequest, .corruptRecordBatch].contains(error.reason) else { return nil }
    if request.run.batches.count > 1 { return batches(of: request) }
    return error.reason == .messageTooLarge && request.run.recordsCount > 1 ? halves(of: request) : nil
  }

  /// One request for each batch. The sequence numbers stay the same.
  private func batches(of request: Request) -> [Request] {
    zip(request.run.batches, request.batches).map { batch, bytes in
      Request(run: ProduceRun(slot: request.run.slot, batches: [batch]), partition: request.partition, batches: [bytes])
    }
  }

  /// Two requests, each with half the records of the only batch. The sequence numbers stay the same.
  private func halves(of request: Request) -> [Request]? {
    let batch = request.run.batches[0]
    let half = batch.writer.recordsCount / 2
    return request.batches[0].withUnsafeBytes { bytes -> [Request]? in
      guard let view = try? RecordBatchView(startOf: bytes),
        let records = try? view.decompressed(with: decompressRecords)
      else { return nil }
      return records.withUnsafeBytes { records in
        var reader = RecordReader(records: records, header: view.header)
        var stamp = view.header.producer
        var parts: [Request] = []
        for (first, count) in [(0, half), (half, batch.writer.recordsCount - half)] {
          guard let part = Self.batch(of: count, from: &reader, records, view.header) else { return nil }
          let sealed = SealedBatch(
            storage: part.storage, start: 0, writer: part.writer, firstNumber: batch.firstNumber + Int64(first),
            ordinal: batch.ordinal + Int64(first), openedAt: batch.openedAt)
          let run = ProduceRun(slot: request.run.slot, batches: [sealed])
          let batches = run.finished(codec: options.codec, compressor: compressor, producer: stamp)
          parts.append(Request(run: run, partition: request.partition, batches: batches))
          stamp = stamp?.advanced(by: count)
        }
        return parts
      }
    }
  }

  /// The most that a record can grow when it is encoded in another batch: its length and its timestamp take more bytes.
  private static let growthMax = 16

  /// A batch with the next `count` records.
  private static func batch(
    of count: Int32, from reader: inout RecordReader, _ records: UnsafeRawBufferPointer, _ header: RecordBatchHeader
  ) -> (storage: ByteStorage, writer: RecordBatchWriter)? {
    let storage = ByteStorage(
      capacity: RecordBatchHeader.byteCount + records.count + Int(count) * growthMax)
    let memory = UnsafeMutableRawBufferPointer(start: storage.base, count: storage.capacity)
    func part(_ range: Range<Int>?) -> UnsafeRawBufferPointer? {
      range.map { UnsafeRawBufferPointer(rebasing: records[$0]) }
    }
    var writer = RecordBatchWriter()
    for _ in 0..<count {
      guard let record = try? reader.next() else { return nil }
      let headers = record.headers(in: records).map { header in
        RecordHeader(
          key: String(decoding: records[header.key], as: UTF8.self), value: header.value.map { Array(records[$0]) })
      }
      guard
        writer.append(
          key: part(record.key), value: part(record.value), headers: headers, timestamp: record.timestamp(in: header),
          to: memory)
      else { return nil }
    }
    return (storage, writer)
  }
}
