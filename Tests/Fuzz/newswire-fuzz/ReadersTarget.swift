import Bytes
import Compression
import Messages
import Model

@testable import BrokerService
@testable import RecordBatch

/// Interprets bytes as batches sent to a consumer, and reads them as the client does and as the broker does for
/// structured records. The first byte selects the starting offset, and whether checksums are corrected.
func fuzzReaders(_ bytes: UnsafeRawBufferPointer) {
  guard let (number, rest) = choice(bytes) else { return }
  var content = Array(rest)
  if number % 2 == 0 { mendBatches(&content) }
  let start = Int64(number >> 1)
  readAsClient(content, from: start)
  readAsBroker(content, from: Offset(start))
}

private func readAsBroker(_ content: [UInt8], from start: Offset) {
  content.withUnsafeBytes { bytes in
    var parts = PlainRecordEncoder(from: start, for: .consumed, bytesMax: 500, batchesBytes: bytes.count)
    let allowance = DecompressionBudget.readAhead
    var batches = RecordBatchSequence(bytes)
    while let batch = try? batches.next(), (try? parts.add(batch, allowance.open)) != nil {}
    for part in parts.finish(at: Offset(1 << 60)) {
      let records = (try? NewswireV1.ConsumeResponse(decoding: part.records.bytes))?.records ?? []
      guard !records.isEmpty, records.allSatisfy({ $0.offset >= start.rawValue }) else {
        fatalError("a part of \(records.count) records")
      }
    }
  }
}

func readerSeeds() throws -> [[UInt8]] {
  let batches = try CompressionCodec.allCases.map { try sampleBatch(9, codec: $0) }
  return (batches + [batches.flatMap { $0 }]).flatMap { [[0] + $0, [9] + $0] }
}
