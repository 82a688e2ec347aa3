import Model
import RecordBatch
import Testing

@Suite("a checksum in pieces")
struct EarlyChecksumTests {
  private func noise(_ count: Int) -> [UInt8] { (0..<count).map { UInt8(truncatingIfNeeded: $0 * $0 / 7 + 1) } }

  @Test("combines to that of the whole", arguments: [0, 1, 40], [0, 1, 255, 8192, (1 << 20) - 1])
  func combined(firstCount: Int, secondCount: Int) {
    func checksum(_ bytes: [UInt8]) -> UInt32 { bytes.withUnsafeBytes { CRC32C.checksum(of: $0) } }
    let (first, second) = (noise(firstCount), noise(secondCount))
    #expect(CRC32C.combine(checksum(first), checksum(second), secondCount: secondCount) == checksum(first + second))
  }

  @Test("leaves a batch's bytes as they are", arguments: [10, 1000, 8183, 50_000], [false, true])
  func sameBatch(valueBytes: Int, isCompressed: Bool) {
    let value = noise(valueBytes)
    func batch(isEarly: Bool) -> [UInt8] {
      var bytes = [UInt8](repeating: 0, count: 128 << 10)
      bytes.withUnsafeMutableBytes { memory in
        var writer = RecordBatchWriter()
        while writer.append(key: nil, value: value, timestamp: Timestamp(1), to: memory) {
          if isEarly { writer.checksumEarly(in: memory) }
        }
        writer.finish(memory, codec: isCompressed ? .lz4 : .none, sizeInBytes: isCompressed ? 1000 : nil)
      }
      return bytes
    }
    #expect(batch(isEarly: true) == batch(isEarly: false))
  }
}
