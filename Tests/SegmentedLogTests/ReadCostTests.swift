import Model
import RecordBatch
import SegmentedLog
import Simulation
import Testing

@Suite("How much of a log is read")
struct ReadCostTests {
  /// Counts the bytes of records that are read.
  private final class Counting: LogStorage {
    private let disk: any LogStorage
    private(set) var readBytes = 0

    init(_ disk: any LogStorage) { self.disk = disk }
    func size(of file: LogFile) throws(LogFailure) -> Int? { try disk.size(of: file) }
    func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
      if case .records = file { readBytes += buffer.count }
      return try disk.read(file, at: position, into: buffer)
    }
  }

  @Test("all segments count for how far a reader is behind", arguments: [0, 4, 9])
  func behind(offset: Int) throws {
    let content = batch(1, bytes: 1000)
    let host = try SimulatedHost(LogConfiguration(segmentBytesMax: 3 * content.count))
    for _ in 0..<10 { try host.append(content) }
    try host.perform()
    let segment = SegmentID(Offset(Int64(offset - offset % 3)))
    let place = LogPosition(offset: Offset(Int64(offset)), segment: segment, position: offset % 3 * content.count)
    let left = (10 - offset) * content.count
    #expect(host.log.segmentsCount == 4)
    #expect(host.log.has(left, after: place) && !host.log.has(left + 1, after: place))
  }

  @Test("a scrub reads each byte once, whatever the size of the batches", arguments: [50_000, 140_000, 300_000])
  func readOnce(bytes: Int) throws {
    let host = try SimulatedHost(LogConfiguration())
    for _ in 0..<8 { try host.append(batch(1, bytes: bytes), epoch: 3) }
    try host.perform()
    let disk = Counting(host.disk)
    let check = try #require(host.log.check(after: nil, bytesMax: .max))
    #expect(try check.perform(on: disk).reached.position == check.segment.end)
    #expect(disk.readBytes == check.segment.end.position)
  }

  @Test(
    "searches use the index entries that wait in memory, as far as their batches are written", arguments: [100, 300])
  func pendingEntries(count: Int64) throws {
    let host = try SimulatedHost(LogConfiguration())
    for number in 0..<count + 90 {
      try host.append(batch(1, bytes: 20_000, timestamp: 1000 + number))
      if number < count { try host.perform() }
    }
    host.ask { log, _ in log.shedPositions() }
    for offset in 0..<count {
      let disk = Counting(host.disk)
      let search = try #require(host.log.timeLookup(Timestamp(1000 + offset), below: Offset(count)))
      #expect(try search.perform(on: disk, decompressor: nil)?.offset == Offset(offset))
      guard case .lookUp(let lookUp) = host.log.read(from: Offset(offset), bytesMax: 1, below: Offset(count)) else {
        throw Unexpected(what: "the position is known")
      }
      #expect(try lookUp.located(on: disk)?.start?.offset == Offset(offset))
      try #require(disk.readBytes < 300_000)
    }
  }
}
