import Bytes
import Model
import RecordBatch
import Testing

@testable import NewswireClient

@Suite("Records become batches")
struct RecordAccumulatorTests {
  /// An accumulator with its buffer pool, time and randomness.
  final class Rig {
    let pool: BufferPool
    var accumulator: RecordAccumulator
    var random = FixedRandom()
    var now = Instant.ms(0)
    let id = UUID128(high: 1, low: 1)

    init(_ change: (inout RecordAccumulator.Limits) -> Void = { _ in }, bytesMax: Int = 1 << 20) {
      var limits = RecordAccumulator.Limits()
      limits.batchBytes = 1000
      limits.requestBytes = 8 << 10
      change(&limits)
      pool = BufferPool(bytesMax: bytesMax)
      accumulator = RecordAccumulator(limits: limits, pool: pool)
      accumulator.update(topic: "t", id, partitionCount: 3, available: [0, 1, 2])
    }

    @discardableResult
    func append(
      _ value: String, key: String? = nil, partition: Int32? = 0, topic: String = "t"
    ) -> RecordAccumulator.Outcome {
      var value = value
      var key = key
      return value.withUTF8 { value in
        func add(_ key: UnsafeRawBufferPointer?) -> RecordAccumulator.Outcome {
          accumulator.append(
            topic: topic, partition: partition, key: key, value: UnsafeRawBufferPointer(value),
            timestamp: Timestamp(1000), now: { now }, using: &random)
        }
        if key == nil { return add(nil) }
        return key!.withUTF8 { add(UnsafeRawBufferPointer($0)) }
      }
    }

    func values(_ run: ProduceRun?) throws -> [[String?]] {
      guard let run else { return [] }
      return try run.finished(codec: .none, compressor: noCompressor).flatMap { try records(of: $0) }.map {
        $0.map(\.value)
      }
    }
  }

  @Test("a batch is ready when it is full, and the record that did not fit opens the next one")
  func readyBySize() throws {
    let rig = Rig()
    let big = String(repeating: "x", count: 400)
    #expect(rig.append("a" + big) == .appended(slot: 0, number: 0, wakesSender: true))
    #expect(rig.append("b" + big) == .appended(slot: 0, number: 1, wakesSender: false))
    #expect(rig.accumulator.collect(now: rig.now).ready.isEmpty)
    #expect(rig.append("c" + big) == .appended(slot: 0, number: 2, wakesSender: true))
    #expect(rig.accumulator.collect(now: rig.now).ready == [0])
    let run = rig.accumulator.take(0)
    #expect(run?.recordsCount == 2)
    #expect(try rig.values(run) == [["a" + big, "b" + big]])
    #expect(rig.accumulator.take(0) == nil)
  }

  @Test("a batch of records without a key is ready when the next one goes to another partition")
  func readyByTurn() throws {
    let rig = Rig()
    let big = String(repeating: "x", count: 400)
    guard case .appended(let first, _, _) = rig.append("a" + big, partition: nil) else { throw CancellationError() }
    rig.append("b" + big, partition: nil)
    #expect(rig.accumulator.collect(now: rig.now).ready.isEmpty)
    #expect(rig.append("c" + big, partition: nil) == .appended(slot: (first + 1) % 3, number: 0, wakesSender: true))
    #expect(rig.accumulator.collect(now: rig.now).ready == [first])
    #expect(try rig.values(rig.accumulator.take(first)) == [["a" + big, "b" + big]])
  }

  @Test("a batch is ready when its first record has waited long enough")
  func readyByLinger() throws {
    let rig = Rig()
    rig.append("a")
    rig.now = .ms(3)
    rig.append("b")
    #expect(rig.accumulator.collect(now: .ms(4)) == .init(ready: [], next: .ms(5)))
    #expect(rig.accumulator.collect(now: .ms(5)) == .init(ready: [0], next: nil))
    #expect(try rig.values(rig.accumulator.take(0)) == [["a", "b"]])
  }

  @Test("a batch that nobody takes goes on taking records: they go out as one, not as one each")
  func openUntilTaken() throws {
    let rig = Rig()
    for number in 0..<20 {
      rig.append("\(number)")
      rig.now = .ms(Int64(number) * 20)
      let ready = rig.accumulator.collect(now: rig.now).ready
      #expect(ready == (number == 1 ? [0] : []))
    }
    #expect(rig.accumulator.queues[0].oldest == .ms(0))
    #expect(try rig.values(rig.accumulator.take(0)) == [(0..<20).map { "\($0)" }])
    #expect(!rig.accumulator.isReady(0) && rig.accumulator.queues[0].oldest == nil)
    rig.append("alone")
    #expect(rig.accumulator.take(0) == nil)
    #expect(rig.accumulator.collect(now: rig.now + .milliseconds(5)).ready == [0])
    #expect(try rig.values(rig.accumulator.take(0)) == [["alone"]])
  }

  @Test("a run knows how many records of all partitions came before it")
  func ordinals() {
    let rig = Rig()
    for partition in [0, 1, 0, 2, 2, 1] as [Int32] { rig.append("v", partition: partition) }
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
    #expect((0..<3).map { rig.accumulator.take($0)?.ordinal } == [0, 1, 3])
    rig.append("v", partition: 2)
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
    #expect(rig.accumulator.take(2)?.ordinal == 6)
  }

  @Test("without linger a record is ready at once, and what comes before the sender does goes with it")
  func noLinger() throws {
    let rig = Rig({ $0.linger = .zero })
    #expect(rig.append("a") == .appended(slot: 0, number: 0, wakesSender: true))
    #expect(rig.append("b") == .appended(slot: 0, number: 1, wakesSender: false))
    // The collector may have read the clock before the record arrived.
    let collected = rig.accumulator.collect(now: Instant(rig.now.rawValue - 1))
    #expect(collected == .init(ready: [0], next: nil))
    #expect(try rig.values(rig.accumulator.take(0)) == [["a", "b"]])
  }

  @Test("a flush makes everything ready")
  func readyByFlush() {
    let rig = Rig()
    rig.append("a", partition: 0)
    rig.append("b", partition: 2)
    #expect(rig.accumulator.collect(now: rig.now, isFlushing: true).ready == [0, 2])
  }

  @Test("batches that wait together go out in one request, up to its size, in order")
  func coalescing() throws {
    let rig = Rig({ $0.requestBytes = 4000 })
    var sent: [String] = []
    for index in 0..<100 {
      let value = "\(index)" + String(repeating: "-", count: 90)
      rig.append(value)
      sent.append(value)
    }
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
    var received: [String] = []
    var runs: [Int] = []
    var next: Int64 = 0
    while let run = rig.accumulator.take(0) {
      #expect(run.firstNumber == next)
      next = run.endNumber
      let batches = try rig.values(run)
      runs.append(batches.count)
      received += batches.joined().compactMap { $0 }
      for batch in run.batches { #expect(batch.writer.sizeInBytes <= 1000) }
      #expect(run.batches.reduce(0) { $0 + $1.writer.sizeInBytes } <= 4000)
    }
    #expect(received == sent)
    #expect(runs.contains { $0 > 1 })
  }

  @Test("small batches in several chunks share a request without a copy, and give their chunks back")
  func severalChunks() throws {
    let rig = Rig({ $0.requestBytes = 64 << 10 })
    let sent = (0..<100).map { "\($0)" + String(repeating: "-", count: 400) }
    for value in sent { rig.append(value) }
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
    var run = rig.accumulator.take(0)
    #expect(run?.recordsCount == 100)
    #expect(run?.batches.first?.storage !== run?.batches.last?.storage)
    var finished = run?.finished(codec: .none, compressor: noCompressor) ?? .none
    #expect(finished.map(\.storage?.base) == run?.batches.map(\.storage.base))
    #expect(try finished.flatMap { try records(of: $0).joined() }.map(\.value) == sent)
    (run, finished) = (nil, .none)
    #expect(rig.pool.outstandingBytes == 0)
  }

  @Test("batches that are much younger wait for the next request, so that they do not expire with the old ones")
  func span() {
    let rig = Rig()
    for seconds: Int64 in [0, 12, 13] {
      rig.now = .ms(seconds * 1000)
      rig.append(String(repeating: "v", count: 1000))
    }
    #expect([rig.accumulator.take(0), rig.accumulator.take(0)].map { $0?.recordsCount } == [2, 1])
  }

  @Test("a full buffer makes requests larger, not smaller", arguments: [10, 40])
  func backlog(partitions: Int32) throws {
    let rig = Rig({ ($0.batchBytes, $0.requestBytes) = (16 << 10, 1 << 20) }, bytesMax: 4 << 20)
    rig.accumulator.update(topic: "t", rig.id, partitionCount: Int(partitions), available: [])
    let value = String(repeating: "v", count: 1000)
    var counts: [Int] = []
    for turn in 0..<20 * Int(partitions) {
      while case .appended = rig.append(value, partition: nil) {}
      _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
      counts.append(rig.accumulator.take(turn % Int(partitions))?.recordsCount ?? 0)
    }
    // Of the 4,000 records that fit, a partition gets about its share.
    #expect(counts.suffix(Int(partitions)).reduce(0, +) > 3000)
  }

  @Test("the last free bytes of a large buffer become a whole chunk, and then nothing more is taken")
  func overdraft() throws {
    let rig = Rig({ ($0.batchBytes, $0.requestBytes) = (16 << 10, 128 << 10) }, bytesMax: 4 << 20)
    while case .appended = rig.append(String(repeating: "v", count: 1000)) {}
    #expect((4 << 20..<4 << 20 + 128 << 10).contains(rig.pool.outstandingBytes))
    var sizes: [Int] = []
    while let run = rig.accumulator.take(0) { sizes += run.batches.map(\.storage.capacity) }
    #expect(sizes == sizes.sorted() && sizes.last == 128 << 10)
  }

  @Test("a record that is larger than a batch gets one of its own")
  func largeRecord() throws {
    let rig = Rig()
    rig.append("small")
    rig.append(String(repeating: "l", count: 50_000))
    rig.append("small too")
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
    var counts: [Int] = []
    while let run = rig.accumulator.take(0) { counts += try rig.values(run).map(\.count) }
    #expect(counts == [1, 1, 1])
  }

  @Test("what cannot be taken is said: too large, no such topic, no such partition")
  func refusals() {
    let rig = Rig({ $0.recordBytesMax = 100 })
    guard case .tooLarge = rig.append(String(repeating: "x", count: 101)) else {
      Issue.record("a record over the limit was taken")
      return
    }
    #expect(rig.append("a", topic: "other") == .unknownTopic)
    #expect(rig.append("a", partition: 3) == .partitionOutOfRange(count: 3))
    #expect(rig.append("a", partition: -1) == .partitionOutOfRange(count: 3))
  }

  @Test("records with a key go where Kafka's clients send them")
  func keys() {
    let rig = Rig()
    for key in ["a", "order-17", "", "überlänge"] {
      guard case .appended(let slot, _, _) = rig.append("v", key: key, partition: nil) else {
        Issue.record("not taken")
        return
      }
      #expect(slot == Int(Model.partition(forKey: Array(key.utf8), partitionCount: 3).rawValue))
    }
  }

  @Test("records without a key fill one partition's batch, then another one's")
  func sticky() {
    let rig = Rig()
    var slots: [Slot] = []
    for _ in 0..<60 {
      if case .appended(let slot, _, _) = rig.append(String(repeating: "v", count: 90), partition: nil) {
        slots.append(slot)
      }
    }
    let changes = zip(slots, slots.dropFirst()).count { $0 != $1 }
    #expect(slots.count == 60)
    #expect((3...12).contains(changes))
    #expect(Set(slots).count > 1)
  }

  @Test(
    "a partition's turn makes one batch, with nothing left over for a second", arguments: [16, 100, 1000, 1024, 5430])
  func stickyBatches(bytes: Int) throws {
    let rig = Rig { ($0.batchBytes, $0.requestBytes) = (16 << 10, 1 << 20) }
    let value = String(repeating: "v", count: bytes)
    var slots: [Slot] = []
    while Set(slots).count < 2 {
      guard case .appended(let slot, _, _) = rig.append(value, partition: nil) else { throw CancellationError() }
      slots.append(slot)
    }
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true, isIdle: true)
    let run = rig.accumulator.take(slots[0])
    #expect(run?.batches.count == 1 && run?.recordsCount == slots.count - 1)
    #expect((slots.count * (bytes + 12)) > (16 << 10) - RecordBatchHeader.byteCount)
  }

  @Test(
    "with more partitions than waiting batches, only a backlog makes batches share requests, unless that is turned off",
    arguments: [(4000, true, 4), (4000, false, 1), (0, true, 1)])
  func longTurns(stickyBytes: Int, isBackedUp: Bool, batchesCount: Int) {
    let rig = Rig { $0.stickyBytes = stickyBytes }
    rig.accumulator.update(topic: "t", rig.id, partitionCount: 500, available: [])
    let value = String(repeating: "v", count: 900)
    var (waiting, counts) = ([Slot](), [Int]())
    for _ in 0..<5000 {
      rig.append(value, partition: nil)
      waiting += rig.accumulator.collect(now: rig.now, isFlushing: true).ready
      guard waiting.count > (isBackedUp ? 100 : 2) else { continue }
      counts.append(rig.accumulator.take(waiting.removeFirst())?.batches.count ?? 0)
    }
    #expect(Set(counts.suffix(100)) == [batchesCount])
  }

  @Test("partitions without a leader get no records that may go elsewhere")
  func availability() {
    let rig = Rig()
    rig.accumulator.update(topic: "t", rig.id, partitionCount: 3, available: [1])
    for _ in 0..<50 {
      guard case .appended(let slot, _, _) = rig.append(String(repeating: "v", count: 90), partition: nil) else {
        Issue.record("not taken")
        return
      }
      #expect(slot == 1)
    }
  }

  @Test("partitions get fewer only if another topic has the name")
  func recreated() {
    let rig = Rig()
    rig.accumulator.update(topic: "t", rig.id, partitionCount: 1, available: [])
    #expect(rig.append("v", partition: 2) == .appended(slot: 2, number: 0, wakesSender: true))
    rig.accumulator.update(topic: "t", UUID128(high: 1, low: 2), partitionCount: 2, available: [])
    #expect(rig.append("v", partition: 2) == .partitionOutOfRange(count: 2))
    let key = (0..<100).lazy.map { "k\($0)" }.first { key in
      Array(key.utf8).withUnsafeBytes { Model.partition(forKey: $0, partitionCount: 3).rawValue == 2 }
    }
    guard case .appended(let slot, _, _) = rig.append("v", key: key, partition: nil) else {
      Issue.record("not taken")
      return
    }
    #expect(slot < 2)
  }

  @Test("memory is bounded, and comes back when what was sent is let go")
  func memory() {
    let rig = Rig(bytesMax: 16 << 10)
    var taken = 0
    while case .appended = rig.append(String(repeating: "v", count: 500)) {
      taken += 1
      #expect(taken < 100)
    }
    #expect((16...32).contains(taken))
    #expect(rig.pool.outstandingBytes <= 16 << 10)
    _ = rig.accumulator.collect(now: rig.now, isIdle: true)
    _ = rig.accumulator.collect(now: rig.now, isIdle: true)
    var run = rig.accumulator.take(0)
    while let next = rig.accumulator.take(0) { run = next }
    #expect(run != nil)
    run = nil
    #expect(rig.pool.outstandingBytes == 0)
    #expect(rig.append("again") == .appended(slot: 0, number: Int64(taken), wakesSender: true))
  }

  @Test("many partitions with little traffic hold little memory")
  func idleMemory() {
    let rig = Rig()
    rig.accumulator.update(topic: "wide", rig.id, partitionCount: 200, available: [])
    for round in 0..<3 {
      for partition in 0..<200 { rig.append("v\(round)", partition: Int32(partition), topic: "wide") }
      #expect(rig.pool.outstandingBytes == 200 * BufferPool.capacityMin)
      for slot in rig.accumulator.collect(now: rig.now, isFlushing: true).ready { _ = rig.accumulator.take(slot) }
      #expect(rig.pool.outstandingBytes == 0)
    }
  }

  @Test("batches are compressed one by one, and what does not get smaller stays as it is")
  func compression() throws {
    let rig = Rig()
    for index in 0..<30 { rig.append("\(index)" + String(repeating: "-", count: 90)) }
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
    let half: Compressor = { (_, bytes) throws(RecordBatchError) in
      // Batches of even length "shrink" to ten fill bytes.
      bytes.count % 2 == 0 ? Array(repeating: 7, count: 10) : Array(bytes)
    }
    var headers: [RecordBatchHeader] = []
    var counts = 0
    while let run = rig.accumulator.take(0) {
      counts += run.recordsCount
      for bytes in run.finished(codec: .zstd, compressor: half) {
        try bytes.withUnsafeBytes { bytes in
          let batch = try RecordBatchView(bytes)
          try batch.validateChecksum()
          headers.append(batch.header)
        }
      }
    }
    #expect(counts == 30)
    #expect(headers.reduce(0) { $0 + $1.recordsCount } == 30)
    for header in headers {
      #expect(header.attributes.codec == (header.sizeInBytes == 71 ? .zstd : CompressionCodec.none))
    }
  }

  @Test("with a producer id, each batch carries the number of its first record, and can be given others")
  func producerStamp() throws {
    let rig = Rig()
    for number in 0..<60 { rig.append("record number \(number)") }
    _ = rig.accumulator.collect(now: rig.now, isFlushing: true)
    func stamp(_ epoch: Int16, _ sequence: Int32) -> ProducerStamp {
      ProducerStamp(id: ProducerID(9), epoch: ProducerEpoch(epoch), baseSequence: sequence)
    }
    func numbers(_ batches: SmallArray<ByteSlice>, _ epoch: Int16) throws -> [Int32] {
      try batches.map { bytes in
        _ = try records(of: bytes)
        let producer = try #require(try bytes.withUnsafeBytes(RecordBatchHeader.init(decoding:)).producer)
        #expect(producer.id == ProducerID(9) && producer.epoch == ProducerEpoch(epoch))
        return producer.baseSequence
      }
    }
    let taken = rig.accumulator.take(0)
    let run = try #require(taken)
    let counts = run.batches.map(\.writer.recordsCount)
    #expect(counts.count > 1)
    let first = run.finished(codec: .none, compressor: noCompressor, producer: stamp(2, .max - 1))
    #expect(try numbers(first, 2).prefix(2) == [.max - 1, counts[0] - 2])
    let again = first.renumbered(from: stamp(3, 0))
    #expect(try numbers(again, 3).prefix(2) == [0, counts[0]])
    #expect(try again.map { try records(of: $0) } == first.map { try records(of: $0) })
    #expect(try numbers(first, 2).first == .max - 1)
  }

  @Test("a record that is refused for lack of memory does not use up a partition's turn", arguments: [400, 3000])
  func refusedInTurn(bytes: Int) {
    let value = String(repeating: "x", count: bytes)
    func slots(afterRefusals refusals: Int) -> [Int] {
      let rig = Rig { $0.stickyBytes = 0 }
      func slot(_ partition: Int32? = nil) -> Int? {
        if case .appended(let slot, _, _) = rig.append(value, partition: partition) { Int(slot) } else { nil }
      }
      while slot() != nil {}
      for _ in 0..<refusals { #expect(slot() == nil) }
      for slot in 0..<3 { while rig.accumulator.take(.init(slot)) != nil {} }
      return (0..<6).compactMap { _ in slot() }
    }
    let expected = slots(afterRefusals: 0)
    #expect(expected.count == 6)
    for refusals in 1...4 { #expect(slots(afterRefusals: refusals) == expected) }
  }

  @Test("a record that is larger than a batch needs no more free memory than the small ones that it competes with")
  func largeAmongSmall() {
    let rig = Rig()
    let (small, large) = (String(repeating: "x", count: 400), String(repeating: "x", count: 300_000))
    func isAdded(_ value: String) -> Bool { if case .appended = rig.append(value) { true } else { false } }
    while isAdded(small) {}
    #expect(!isAdded(large))
    while rig.pool.outstandingBytes >= rig.pool.bytesMax, rig.accumulator.take(0) != nil {}
    #expect(rig.pool.bytesMax - rig.pool.outstandingBytes < large.count / 10)
    #expect(isAdded(large))
    #expect(!isAdded(large))
  }
}
