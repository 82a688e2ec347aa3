import Model
import RecordBatch
import SegmentedLog
import Simulation
import Testing

@Suite("Producers of a log")
struct ProducerTests {
  /// A batch of two records, starting with this sequence number.
  private func batch(_ sequence: Int32, id: Int64 = 7) throws -> [UInt8] {
    var builder = RecordBatchBuilder()
    for _ in 0..<2 { builder.append(key: nil, value: [1, 2, 3], timestamp: Timestamp(1000)) }
    return try builder.build(
      producer: ProducerStamp(id: ProducerID(id), epoch: ProducerEpoch(0), baseSequence: sequence))
  }

  private func verdict(_ host: SimulatedHost, _ sequence: Int32, id: Int64 = 7) throws -> ProducerStates.Verdict {
    let header = try batch(sequence, id: id).withUnsafeBytes { try RecordBatchHeader(decoding: $0) }
    return host.log.producers.verdict(on: header)
  }

  @Test("they are known after a clean stop, after a crash after the checkpoint, and from the checkpoint alone")
  func reopened() throws {
    let host = try SimulatedHost()
    for number in 0..<8 as Range<Int32> { try host.append(try batch(number * 2)) }
    try host.perform()
    try host.reopen()
    #expect(try verdict(host, 16) == .next)
    #expect(
      try verdict(host, 14)
        == .duplicate(baseOffset: Offset(14), nextOffset: Offset(16), maxTimestamp: Timestamp(1000)))
    try host.append(try batch(16))
    host.ask { $0.close(into: &$1) }
    try host.perform()
    let report = try host.reopen()
    #expect(report.scannedBytes == 0)
    #expect(try verdict(host, 18) == .next)
  }

  private func cut(_ host: SimulatedHost, to offset: Int64) throws {
    let point = try host.log.truncationLookup(to: Offset(offset)).perform(on: host.disk)
    host.ask { $0.truncate(to: point, into: &$1) }
    try host.perform()
  }

  @Test("a cut to what is acknowledged leaves every producer known, also when all that it wrote before is deleted")
  func cutAndDeleted() throws {
    let host = try SimulatedHost(LogConfiguration(segmentBytesMax: 300))
    for number in 0..<20 as Range<Int32> { try host.append(try batch(number * 2)) }
    host.log.highWatermark = Offset(40)
    for number in 20..<60 as Range<Int32> { try host.append(try batch(number * 2)) }
    try host.append(try batch(0, id: 8))
    try host.perform()
    host.ask { $0.deleteRecords(before: Offset(40), now: Timestamp(0), into: &$1) }
    try host.perform()
    try cut(host, to: 40)
    for _ in 0..<2 {
      #expect(try verdict(host, 40) == .next)
      #expect(
        try verdict(host, 38)
          == .duplicate(baseOffset: Offset(38), nextOffset: Offset(40), maxTimestamp: Timestamp(1000)))
      #expect(try verdict(host, 0, id: 8) == .next)
      try host.reopen()
    }
  }

  @Test("a log that begins anew knows who wrote before its start, and keeps it over a crash")
  func begunAnew() throws {
    let leader = try SimulatedHost()
    for number in 0..<8 as Range<Int32> { try leader.append(try batch(number * 2)) }
    try leader.append(try batch(0, id: 8))
    let told = try ProducerStates(decoding: leader.log.producers.before(Offset(16)).bytes, before: Offset(16))
    let host = try SimulatedHost()
    try host.append(try batch(0, id: 9))
    host.ask { $0.restart(at: Offset(16), producers: told, now: Timestamp(0), into: &$1) }
    try host.perform()
    try host.reopen()
    #expect(host.log.producers.count == 1)
    #expect(try verdict(host, 16) == .next)
    #expect(
      try verdict(host, 14)
        == .duplicate(baseOffset: Offset(14), nextOffset: Offset(16), maxTimestamp: Timestamp(1000)))
  }

  @Test("a leader's list of producers that cannot be right is refused")
  func wrongLists() throws {
    let host = try SimulatedHost()
    try host.append(try batch(0))
    let bytes = host.log.producers.bytes
    #expect(throws: LogFailure.self) { try ProducerStates(decoding: bytes, before: Offset(1)) }
    for count in 0..<bytes.count {
      #expect(throws: LogFailure.self) { try ProducerStates(decoding: Array(bytes[..<count]), before: Offset(2)) }
    }
    #expect(throws: LogFailure.self) { try ProducerStates(decoding: bytes + [0], before: Offset(2)) }
    #expect(try ProducerStates(decoding: [0, 99] + bytes.dropFirst(2), before: Offset(2)).count == 0)
  }

  @Test("the highest number of a writer fences lower ones, after a crash, after a cut, and in a log begun anew")
  func writers() throws {
    func write(_ number: Int64) throws -> [UInt8] { try batch(-1, id: ProducerID(ofWriter: number).rawValue) }
    func isFenced(_ host: SimulatedHost, _ number: Int64) throws -> Bool {
      try verdict(host, -1, id: ProducerID(ofWriter: number).rawValue) != .next
    }
    let host = try SimulatedHost()
    try host.append(try write(7))
    try host.append(try write(9))
    try host.perform()
    try host.reopen()
    #expect(try isFenced(host, 8) && !isFenced(host, 9) && !isFenced(host, 10))
    let point = try host.log.truncationLookup(to: Offset(2)).perform(on: host.disk)
    host.ask { $0.truncate(to: point, into: &$1) }
    try host.perform()
    #expect(try isFenced(host, 8) && !isFenced(host, 9))
    host.ask { $0.restart(at: Offset(100), now: Timestamp(0), into: &$1) }
    try host.perform()
    try host.reopen()
    #expect(try isFenced(host, 8) && !isFenced(host, 9))
    #expect(host.log.producers.count == 0)
  }
}
