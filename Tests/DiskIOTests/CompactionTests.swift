import Bytes
import Compression
import DiskIO
import Foundation
import Model
import RecordBatch
import Runtime
import SegmentedLog
import Testing

@Suite("A compacted log on a real disk")
struct CompactionTests {
  static let configuration = LogConfiguration(
    segmentBytesMax: 20_000, checkpointBytes: 100_000, retentionAge: nil,
    compaction: CompactionRules(dirtyRatioMin: 0))

  /// With `stuckUntil`, it stands still at the first compressed batch until that is set.
  static func compactor(
    keyBytesMax: Int = 1 << 20, bytesPerSecond: Int = 1 << 30, turns: CompactionTurns = CompactionTurns(),
    stuckUntil goOn: Latch? = nil
  ) -> Compactor {
    let codecs = RecordCodecs(
      decompress: { (codec, bytes, limit) throws(RecordBatchError) in
        while goOn?.isSet == false { usleep(1000) }
        return try decompressRecords(codec, bytes, limit)
      }, compress: compressRecords)
    return Compactor(
      Compactor.Settings(bytesPerSecond: bytesPerSecond, keyBytesMax: keyBytesMax), codecs: codecs, turns: turns)
  }

  /// Batches of records with keys. Each value contains the number of the write.
  static func batches(_ writes: Range<Int>, keys: Int, codec: CompressionCodec = .none) throws -> [[UInt8]] {
    try writes.map { write in
      var builder = RecordBatchBuilder()
      for part in 0..<4 {
        let key = "key \((write * 4 + part) * 7919 % keys)"
        builder.append(
          key: Array(key.utf8), value: Array("\(write * 4 + part) \(String(repeating: "v", count: 80))".utf8),
          timestamp: Timestamp(1_700_000_000_000 + Int64(write)))
      }
      return try builder.build(codec: codec, compressor: compressRecords)
    }
  }

  /// Reads the whole log, and returns the latest value of each key and the number of records.
  static func read(_ log: TestLog) async throws -> (latest: [String: String], count: Int) {
    var latest: [String: String] = [:]
    var count = 0
    var offset = try await log.get { $0.logStartOffset }
    let end = try await log.get { $0.writtenEndOffset }
    while offset < end {
      let from = offset
      let answer: LogReadResult = try await log.answers { log, completion in
        log.read(from: from, bytesMax: 50_000, below: end, completion: completion)
      }
      guard case .read(let read) = answer else { throw Missing(what: "offset \(offset)") }
      try read.batches.contents().withUnsafeBytes { bytes in
        var sequence = RecordBatchSequence(bytes)
        while let batch = try sequence.next() {
          try batch.validateChecksum()
          try batch.forEachRecord(decompressor: decompressRecords) { record, block in
            guard let key = record.key, let value = record.value else { return }
            latest[String(decoding: block[key], as: UTF8.self)] = String(decoding: block[value], as: UTF8.self)
            count += 1
          }
        }
      }
      offset = read.nextOffset
    }
    return (latest, count)
  }

  private struct Missing: Error { let what: String }

  static func compact(_ log: TestLog, by compactor: Compactor) async throws -> CompactionRun {
    try await log.get { log in
      log.compactIfDue(by: compactor, now: wallClock(), highWatermark: log.syncedEndOffset)
    }
    for _ in 0..<12_000 {
      if let run = try await log.get({ $0.compactionRun }), run.endedAt != nil { return run }
      try await Task.sleep(for: .milliseconds(5))
    }
    throw Missing(what: "the end of the cleaning")
  }

  @Test(
    "a cleaning in the background leaves the last value of each key, in every codec",
    arguments: CompressionCodec.allCases)
  func cleaned(codec: CompressionCodec) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder, 0, Self.configuration)
    _ = try await log.append(try Self.batches(0..<600, keys: 100, codec: codec))
    let before = try await Self.read(log)
    let sizeBefore = try await log.get { $0.sizeInBytes }
    let compactor = Self.compactor()
    let run = try await Self.compact(log, by: compactor)
    #expect(run.failure == nil && run.passes == 1 && run.removedCount > 0)
    #expect(abs(run.passBytes + run.passDirtyBytes - run.readBytes) < run.readBytes / 20, "progress ends near 100%")
    let after = try await Self.read(log)
    #expect(after.latest == before.latest && after.count < before.count)
    let sizeAfter = try await log.get { $0.sizeInBytes }
    #expect(sizeAfter < sizeBefore && run.replacedBytes - run.writtenBytes == sizeBefore - sizeAfter)
    compactor.stop()
    try await log.close()
    let again = try await bench.open(folder, 0, Self.configuration)
    #expect(try await Self.read(again).latest == before.latest)
    try await again.close()
  }

  @Test("a log's segments are not swapped faster than the disk writes their manifests")
  func behindManifests() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder(), 0, Self.configuration)
    // Each segment loses a few records, but too few to be merged with another.
    let batches = try Self.batches(0..<1200, keys: 1 << 20).enumerated().flatMap { $0 % 10 == 0 ? [$1, $1] : [$1] }
    _ = try await log.append(batches)
    try await until("the last checkpoint") { try await log.get { !$0.isCheckpointing } }
    let compactor = Self.compactor()
    defer { compactor.stop() }
    let (began, held) = (monotonicNow(), Fault(.held, "\(bench.path)*manifest.new", times: .max))
    async let run = Self.compact(log, by: compactor)
    try await until("a manifest that hangs") { held.changedCount > 0 }
    try await Task.sleep(for: .milliseconds(500))
    let swaps = try await log.get { $0.compactionRun?.replacedBytes ?? 0 } / Self.configuration.segmentBytesMax
    // The compactor gives a disk a second for each.
    #expect(Double(swaps) <= 2 + (monotonicNow() - began) / .seconds(1))
    held.end()
    #expect(try await run.replacedBytes > 20 * Self.configuration.segmentBytesMax)
    try await log.close()
  }

  @Test("a log that is truncated while it waits for its turn is not compacted up to its former watermark")
  func truncatedInQueue() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    var logs: [TestLog] = []
    for number in 0..<3 {
      logs.append(try await bench.open(folder, .init(number), Self.configuration))
      _ = try await logs[number].append(try Self.batches(0..<200, keys: 10, codec: number == 0 ? .lz4 : .none))
    }
    let goOn = Latch()
    let compactor = Self.compactor(stuckUntil: goOn)
    defer { compactor.stop() }
    do {
      defer { goOn.set() }
      for log in logs[..<2] {
        try await log.get { $0.compactIfDue(by: compactor, now: wallClock(), highWatermark: $0.syncedEndOffset) }
      }
      _ = try await logs[1].answers { log, completion in log.truncate(to: Offset(40), completion: completion) }
      _ = try await logs[1].append(try Self.batches(200..<390, keys: 10))
    }
    #expect(try await Self.compact(logs[2], by: compactor).removedCount > 0)
    #expect(try await Self.read(logs[1]).count == 800)
  }

  @Test("a compactor that stands still loses its turn, and gives up its pass")
  func standingStill() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let first = try await bench.open(folder, 0, Self.configuration)
    let second = try await bench.open(folder, 1, Self.configuration)
    for log in [first, second] { _ = try await log.append(try Self.batches(0..<200, keys: 10, codec: .lz4)) }
    let (turns, goOn) = (CompactionTurns(patience: .milliseconds(200)), Latch())
    let (stuck, other) = (Self.compactor(turns: turns, stuckUntil: goOn), Self.compactor(turns: turns))
    defer { for compactor in [stuck, other] { compactor.stop() } }
    async let givenUp = Self.compact(first, by: stuck)
    do {
      defer { goOn.set() }
      try await until("the first compaction", seconds: 60) { try await first.get { $0.compactionRun != nil } }
      #expect(try await Self.compact(second, by: other).passes == 1)
    }
    #expect(try await givenUp.passes == 0)
  }

  @Test("no compaction begins once the log's owner doubts its rules")
  func doubtedRules() async throws {
    final class Doubter: PartitionLogOwner, Sendable {
      func logProgressed(_ failure: LogFailure?) {}
      func compactionFailed(_ failure: LogFailure) {}
      var tombstonesEnd: Offset? { nil }
      var mayRemoveRecords: Bool { false }
    }
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let doubted = try await bench.open(folder, 0, Self.configuration)
    let next = try await bench.open(folder, 1, Self.configuration)
    for log in [doubted, next] { _ = try await log.append(try Self.batches(0..<200, keys: 10)) }
    let (compactor, owner) = (Self.compactor(), Doubter())
    defer { withExtendedLifetime(owner) { compactor.stop() } }
    try await doubted.get { log in
      log.owner = owner
      log.compactIfDue(by: compactor, now: wallClock(), highWatermark: log.syncedEndOffset)
    }
    #expect(try await Self.compact(next, by: compactor).removedCount > 0)
    #expect(try await Self.read(doubted).count == 800)
  }

  @Test("nothing more is removed once the log is no longer to be compacted")
  func policyChanged() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder(), 0, Self.configuration)
    _ = try await log.append(try Self.batches(0..<1000, keys: 10))
    let slow = Self.compactor(bytesPerSecond: 100_000)
    defer { slow.stop() }
    async let cleaning = Self.compact(log, by: slow)
    try await until("a cleaning") { try await log.get { $0.compactionRun != nil } }
    let size = try await log.get { log in
      log.configuration.compaction = nil
      return log.sizeInBytes
    }
    #expect(try await cleaning.failure == nil)
    #expect(try await log.get { $0.sizeInBytes } == size)
    try await log.close()
  }

  @Test("writes and reads go on while a log is cleaned in many passes, and it is deleted in the middle of one")
  func busy() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder, 0, Self.configuration)
    _ = try await log.append(try Self.batches(0..<1000, keys: 700))
    let compactor = Self.compactor(keyBytesMax: 4000)
    async let cleaning = Self.compact(log, by: compactor)
    for round in 10..<30 {
      _ = try await log.append(try Self.batches(round * 100..<round * 100 + 20, keys: 700))
      _ = try await Self.read(log)
    }
    let run = try await cleaning
    #expect(run.failure == nil && run.passes > 2)
    let latest = try await Self.read(log).latest
    let writes = Array(0..<1000) + (10..<30).flatMap { Array($0 * 100..<$0 * 100 + 20) }
    var expected: [String: String] = [:]
    for write in writes {
      for part in 0..<4 {
        let number = write * 4 + part
        expected["key \(number * 7919 % 700)"] = "\(number) \(String(repeating: "v", count: 80))"
      }
    }
    #expect(latest == expected)
    compactor.stop()
    let slow = Self.compactor(bytesPerSecond: 100_000)
    try await log.get { log in
      log.compactIfDue(by: slow, now: wallClock(), highWatermark: log.syncedEndOffset)
    }
    try await Task.sleep(for: .milliseconds(50))
    try await log.close()
    try folder.delete(Workbench.partition(0))
    let names = try FileManager.default.contentsOfDirectory(atPath: bench.path)
    #expect(!names.contains { $0.hasPrefix(Workbench.partition(0).description) })
    slow.stop()
  }

  @Test("what a follower cuts below a cleaning is given up with everything that the cleaning relied on")
  func cutBelow() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder(), 0, Self.configuration)
    _ = try await log.append(try Self.batches(0..<600, keys: 100))
    let compactor = Self.compactor()
    defer { compactor.stop() }
    _ = try await Self.compact(log, by: compactor)
    let compared = try await log.get { $0.cleaned.comparedEnd }
    let above: Offset = try await log.answers { log, done in log.truncate(to: compared + 8, completion: done) }
    #expect(above == compared + 8)
    let below: Offset = try await log.answers { log, done in log.truncate(to: compared - 8, completion: done) }
    #expect(below == .zero)
    _ = try await log.append(try Self.batches(0..<5, keys: 100))
    #expect(try await Self.read(log).count == 20)
    try await log.close()
  }
}
