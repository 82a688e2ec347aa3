import Model
import RecordBatch
import SegmentedLog
import Simulation
import Testing

@Suite("A log that has become idle")
struct IdleLogTests {
  private let host: SimulatedHost
  private var expected = Expected()

  init() throws { host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 100)) }

  private mutating func write(_ count: Int) throws {
    for _ in 0..<count {
      let (place, bytes) = try host.append(batch(bytes: 100, timestamp: host.log.logEndOffset.rawValue))
      try expected.append(place, bytes)
    }
    try host.perform()
    host.log.rest()
    host.log.shedPositions()
    host.ask { $0.shedIndexEntries(into: &$1) }
  }

  private func isIndexWrong() throws -> Bool {
    let plan = host.log.read(from: Offset(15), bytesMax: 1, below: host.log.logEndOffset, checked: true)
    guard case .lookUp(let search) = plan else { throw Unexpected(what: "no lookup") }
    let answer = try search.perform(on: host.disk)
    #expect(answer.batches?.start.offset == Offset(15))
    return answer.isIndexWrong
  }

  @Test("it keeps a few index entries, and writes more of them without a sync")
  mutating func shedding() throws {
    try write(7)
    #expect(host.queue.isEmpty)
    try write(1)
    #expect(host.queue.map { if case .writeIndex(_, 0, let bytes) = $0.effect { bytes.count } else { 0 } } == [56, 84])
    #expect(!host.log.hasIndexEntriesToShed)
  }

  @Test("only its last batch is found without the index")
  mutating func positions() throws {
    try write(30)
    let found = (Int64(0)..<30).filter {
      if case .found = host.log.read(from: Offset($0), bytesMax: 1 << 20, below: Offset(30)) { true } else { false }
    }
    #expect(found == [29])
  }

  @Test("entries that are missing count as a fault only once they should have been written")
  mutating func entriesUnderWay() throws {
    try write(30)
    #expect(try !isIndexWrong())
    try host.perform()
    #expect(try !isIndexWrong())
    host.disk.files[LogFile.offsetIndex(SegmentID(.zero)).name]?.current = []
    #expect(try isIndexWrong())
  }

  @Test("neither a loss of power nor a full disk while it writes them loses a record", arguments: 0..<20)
  mutating func faults(seed: UInt64) throws {
    var random = Seeded(seed)
    for _ in 0..<6 {
      try write(20)
      try host.perform(.random(in: 0...2, using: &random))
      if Bool.random(using: &random) {
        host.disk.losePower(using: &random)
        try host.reopen()
      } else {
        host.disk.bytesMax = 0
        try host.perform(2)
        host.disk.bytesMax = .max
        try host.perform()
      }
      try expected.check(host, using: &random)
      #expect(try !isIndexWrong())
    }
  }

  @Test("it knows as much of its producers as one that never rests", arguments: 0..<10)
  func producers(seed: UInt64) throws {
    var random = Seeded(seed)
    let restless = try SimulatedHost()
    for step in 0..<300 as Range<Int64> {
      var builder = RecordBatchBuilder()
      let time = Timestamp(.max >> Int.random(in: 0..<64, using: &random))
      for _ in 0...step % 3 { builder.append(key: nil, value: [1], timestamp: time) }
      let stamp = ProducerStamp(
        id: ProducerID(.random(in: 0...Int64(seed), using: &random) << 40),
        epoch: ProducerEpoch(.random(in: 0 ... .max, using: &random)),
        baseSequence: .max >> Int.random(in: 0..<32, using: &random))
      let batch = try builder.build(producer: stamp)
      for each in [host, restless] {
        each.now = Timestamp(step)
        each.log.forgetProducers(before: Timestamp(step - 25))
        try each.append(batch)
      }
      host.log.rest()
      let header = try batch.withUnsafeBytes { try RecordBatchHeader(decoding: $0) }
      #expect(host.log.producers.verdict(on: header) == restless.log.producers.verdict(on: header))
      #expect(host.log.producers == restless.log.producers)
    }
    #expect(host.log.producers.bytes == restless.log.producers.bytes)
  }

  @Test("after a crash, it remembers no more of many acknowledged batches than before")
  func producersAfterCrash() throws {
    for step in 0..<300 as Range<Int32> {
      var builder = RecordBatchBuilder()
      builder.append(key: nil, value: [1], timestamp: Timestamp(1))
      let stamp = ProducerStamp(id: ProducerID(Int64(step % 5)), epoch: ProducerEpoch(0), baseSequence: step / 5)
      try host.append(builder.build(producer: stamp))
      try host.perform()
      host.log.highWatermark = host.log.logEndOffset
    }
    let before = host.log.producers.bytes.count
    try host.reopen()
    host.log.rest()
    #expect(host.log.producers.bytes.count > before, "all of them may still be truncated")
    host.log.highWatermark = host.log.logEndOffset
    host.log.rest()
    #expect(host.log.producers.bytes.count == before)
  }
}
