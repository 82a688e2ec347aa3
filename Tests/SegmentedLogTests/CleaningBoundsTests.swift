import Model
import RecordBatch
import SegmentedLog
import Simulation
import Synchronization
import Testing

@Suite("What a cleaning may take, and when")
struct CleaningBoundsTests {
  /// A log with a tombstone for `a` at offset 1 that is old enough to be removed.
  private func hostWithOldMark() throws -> SimulatedHost {
    let host = try CompactionTests.host(CompactionTests.configuration(deleteRetention: .seconds(10)))
    try host.append(keyed([("a", "1")]))
    try host.append(keyed([("a", nil)]))
    for index in 0..<20 { try host.append(keyed([("c", "\(index)")])) }
    try host.perform()
    try host.clean()
    #expect(try host.readRecords().first?.offset == Offset(1))
    #expect(host.log.cleaned.tombstonesRemovedEnd == .zero)
    host.now = Timestamp(host.now.rawValue + 10_001)
    return host
  }

  private func clean(_ host: SimulatedHost, tombstonesEnd: Offset?, swapBelow: Offset? = nil) throws -> [Bool] {
    let found = host.log.compactionPlan(
      now: host.now, highWatermark: host.log.logEndOffset, tombstonesEnd: tombstonesEnd)
    let plan = try #require(found)
    var cleaner = LogCleaner(
      plan, on: host.disk, keyBytesMax: 1 << 20, secret: KeySecret(low: 1, high: 2), codecs: turningCodecs)
    var swaps: [Bool] = []
    while true {
      switch try cleaner.step() {
      case .working: break
      case .swap(let segment):
        host.ask { log, effects in swaps.append(log.swap(in: segment, tombstonesEnd: swapBelow, into: &effects)) }
        try host.perform()
        if swaps.last == false { return swaps }
      case .finished(let pass):
        host.ask { log, effects in _ = log.finish(pass, into: &effects) }
        try host.perform()
        return swaps
      }
    }
  }

  @Test("a step ends after what has been decompressed, however little was read")
  func steps() throws {
    let host = try CompactionTests.host()
    for index in 0..<20 { try host.append(keyed([("\(index)", "v")], codec: .zstd)) }
    try host.perform()
    let opened = Mutex(0)
    let codecs = RecordCodecs(
      decompress: { _, _, _ in
        opened.withLock { $0 += 1 }
        return [UInt8](repeating: 0, count: 1 << 20)
      }, compress: turningCodecs.compress)
    let found = host.log.compactionPlan(now: host.now, highWatermark: host.log.logEndOffset)
    let plan = try #require(found)
    var cleaner = LogCleaner(
      plan, on: host.disk, keyBytesMax: 1 << 20, secret: KeySecret(low: 1, high: 2), codecs: codecs)
    var counts: Set<Int> = []
    while case .working = try cleaner.step() { counts.insert(opened.withLock { exchange(&$0, with: 0) }) }
    #expect(counts.max() == 1)
  }

  @Test("a codec without memory ends the pass at any point, with a failure that passes", arguments: [0, 1, 7, 30])
  func outOfMemory(atCall failing: Int) throws {
    let host = try CompactionTests.host()
    for index in 0..<20 { try host.append(keyed([("\(index)", "v"), ("same", "v")], codec: .zstd)) }
    try host.perform()
    let calls = Mutex(0)
    let count: @Sendable (CompressionCodec) throws(RecordBatchError) -> Void = { (codec) throws(RecordBatchError) in
      let before = calls.withLock { calls in
        defer { calls += 1 }
        return calls
      }
      if before == failing { throw .outOfMemory(codec) }
    }
    let codecs = RecordCodecs(
      decompress: { (codec, bytes, limit) throws(RecordBatchError) in
        try count(codec)
        return try turningCodecs.decompress(codec, bytes, limit)
      },
      compress: { (codec, bytes) throws(RecordBatchError) in
        try count(codec)
        return try turningCodecs.compress(codec, bytes)
      })
    let found = host.log.compactionPlan(now: host.now, highWatermark: host.log.logEndOffset)
    var cleaner = LogCleaner(
      try #require(found), on: host.disk, keyBytesMax: 1 << 20, secret: KeySecret(low: 1, high: 2), codecs: codecs)
    let failure = #expect(throws: LogFailure.self) {
      while true { if case .finished = try cleaner.step() { return } }
    }
    #expect(failure?.isTransient == true && failure?.reason == .resourceExhausted)
  }

  @Test("marks that a pass has dated are removed in time although it was broken off")
  func datedByBrokenPass() throws {
    let host = try CompactionTests.host(CompactionTests.configuration(deleteRetention: .seconds(10), ratio: 1))
    try host.append(keyed([("a", nil)]))
    for index in 0..<20 { try host.append(keyed([("c", "\(index)")])) }
    try host.perform()
    var cleaner = try #require(host.cleaner())
    var made: CleanedSegment?
    while made == nil { if case .swap(let segment) = try cleaner.step() { made = segment } }
    host.ask { log, effects in #expect(log.swap(in: made!, into: &effects)) }
    try host.perform()
    try host.reopen()
    #expect(host.log.cleaned.deleteHorizon == Timestamp(host.now.rawValue + 10_000))
  }

  @Test("a mark stays as long as a replica has not got behind it, and is looked at again after a while")
  func bound() throws {
    let host = try hostWithOldMark()
    _ = try clean(host, tombstonesEnd: Offset(1))
    #expect(try host.readRecords().first?.offset == Offset(1))
    #expect(host.log.cleaned.tombstonesRemovedEnd == .zero)
    #expect(host.log.compactionDebt(now: host.now, highWatermark: host.log.logEndOffset)?.isDue == false)
    host.now = Timestamp(host.now.rawValue + 10_001)
    _ = try clean(host, tombstonesEnd: Offset(2))
    #expect(try host.readRecords().first?.key == "c")
    #expect(host.log.cleaned.tombstonesRemovedEnd == Offset(2))
  }

  @Test("what stands before the log's start goes with the next cleaning, marks too; a mark at the start stays")
  func beforeTheStart() throws {
    let host = try CompactionTests.host(CompactionTests.configuration(deleteRetention: .seconds(10)))
    try host.append(keyed([("a", "1")]))
    try host.append(keyed([("a", nil)]))
    try host.append(keyed([("b", nil)]))
    for index in 0..<20 { try host.append(keyed([("c", "\(index)")])) }
    try host.perform()
    host.ask { log, effects in log.deleteRecords(before: Offset(2), now: Timestamp(0), into: &effects) }
    try host.perform()
    try host.clean()
    let segment = try #require(host.log.segmentSummaries.first)
    let gap = try host.disk.files[LogFile.records(segment.id).name]!.current.withUnsafeBytes {
      try RecordBatchHeader(decoding: $0)
    }
    #expect(gap.baseOffset == .zero && gap.nextOffset == Offset(2) && gap.recordsCount == 0)
    let first = try #require(try host.readRecords().first)
    #expect(first.key == "b" && first.value == nil)
    // A replica that has not reached the start begins there, so no tombstone is missing for it.
    #expect(host.log.history.tombstonesRemovedEnd == .zero)
  }

  @Test("how far marks are gone survives a restart, and comes with a copied log")
  func remembered() throws {
    let host = try hostWithOldMark()
    try host.clean()
    #expect(host.log.history.tombstonesRemovedEnd == Offset(2))
    try host.reopen()
    #expect(host.log.history.tombstonesRemovedEnd == Offset(2))
    let copy = try CompactionTests.host()
    for batch in try host.readBatches() { try copy.append(batch) }
    #expect(copy.log.history.tombstonesRemovedEnd >= Offset(2))
    #expect(copy.log.history.tombstonesRemovedEnd == copy.log.cleaned.comparedEnd)
    // The records that have replaced the missing ones lie behind the last batch that was changed.
    copy.ask { log, _ in log.highWatermark = log.logEndOffset }
    #expect(copy.log.isHollow(cutAt: copy.log.cleaned.comparedEnd) && !copy.log.isHollow(cutAt: copy.log.logEndOffset))
  }

  /// A replica that has the batches `own`, has copied the rest from `leader`, and has been compacted once since.
  private func cleanedCopy(of leader: SimulatedHost, after own: [[UInt8]] = []) throws -> SimulatedHost {
    let copy = try CompactionTests.host(CompactionTests.configuration(deleteRetention: .seconds(10)))
    for batch in try own + leader.readBatches().dropFirst(own.count) { try copy.append(batch) }
    for index in 0..<20 { try copy.append(keyed([("d", "\(index)")])) }
    try copy.perform()
    copy.now = leader.now
    #expect(try copy.clean().count == 1)
    return copy
  }

  @Test("a copied mark does not go in the same pass as the value that its replica still has")
  func copiedMark() throws {
    let leader = try hostWithOldMark()
    let copy = try cleanedCopy(of: leader, after: [keyed([("a", "1")])])
    #expect(try copy.readRecords().first == leader.readRecords().first)
    copy.now = Timestamp(copy.now.rawValue + 10_001)
    try copy.clean()
    #expect(try #require(try copy.readRecords().first).offset > Offset(1))
  }

  @Test("nor in the next pass, if the table has become full within its batch")
  func copiedMarkInTwoPasses() throws {
    let configuration = CompactionTests.configuration(deleteRetention: .seconds(10))
    let (leader, copy) = (try CompactionTests.host(configuration), try CompactionTests.host(configuration))
    let value = keyed([("a", "1")])
    try leader.append(value)
    try leader.append(keyed([("a", nil)] + (0..<20).map { ("k\($0)", "v") }))
    for index in 0..<20 { try leader.append(keyed([("c", "\(index)")])) }
    try leader.perform()
    try leader.clean()
    for batch in try [value] + leader.readBatches().dropFirst() { try copy.append(batch) }
    for index in 0..<20 { try copy.append(keyed([("d", "\(index)")])) }
    try copy.perform()
    copy.now = Timestamp(leader.now.rawValue + 10_001)
    #expect(try copy.clean(keyBytesMax: 320).count > 1)
    #expect(try copy.readRecords().first?.offset == Offset(1))
  }

  @Test("but its time does not begin anew where the values are gone already, as after a pass that was broken off")
  func copiedMarkAlone() throws {
    let copy = try cleanedCopy(of: hostWithOldMark())
    #expect(try #require(try copy.readRecords().first).offset > Offset(1))
  }

  @Test("a segment without a mark that somebody needs since is not put in its place")
  func refusedSwap() throws {
    let host = try hostWithOldMark()
    #expect(try clean(host, tombstonesEnd: nil, swapBelow: Offset(1)) == [false])
    #expect(try host.readRecords().first?.offset == Offset(1))
    #expect(try clean(host, tombstonesEnd: nil, swapBelow: Offset(2)).first == true)
  }

  @Test("a manifest of before says of everything cleaned that marks may be gone")
  func olderManifest() throws {
    let host = try hostWithOldMark()
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    var body = Array(try host.manifestBody().dropLast(8))
    // An empty list of producers to look for.
    body.insert(contentsOf: [0, 0, 0, 0], at: body.count - 36)
    host.disk.files["manifest"]!.current = SealedFile.seal(kind: 0x4e57_4c4d, version: 4, body: body)
    try host.reopen()
    #expect(host.log.history.tombstonesRemovedEnd == host.log.cleaned.comparedEnd)
    #expect(host.log.cleaned.comparedEnd > .zero)
  }

  @Test("retention that a full disk keeps from the manifest is made up for, and the files go then")
  func fullDisk() throws {
    let size = keyed([("a", "0")]).count
    let host = try SimulatedHost(
      LogConfiguration(segmentBytesMax: 2 * size, checkpointBytes: 100_000, retentionAge: .seconds(1)))
    for index in 0..<5 { try host.append(keyed([("a", "\(index)")])) }
    try host.perform()
    host.disk.bytesMax = host.disk.usedBytes
    host.now = Timestamp(host.now.rawValue + 10_000)
    host.ask { log, effects in
      log.applyRetention(now: host.now, highWatermark: log.logEndOffset, into: &effects)
    }
    try host.perform()
    #expect(!host.failures.isEmpty)
    guard case .stalled = host.log.state else {
      Issue.record("the log is not stalled but \(host.log.state)")
      return
    }
    #expect(host.log.logStartOffset == Offset(5) && host.log.logEndOffset == Offset(5))
    host.disk.bytesMax = .max
    host.ask { log, effects in log.mend(into: &effects) }
    try host.perform()
    #expect(host.log.state == .open)
    try host.append(keyed([("a", "5")]))
    try host.perform()
    #expect(host.disk.fileNames().filter { $0.hasSuffix(".log") } == ["00000000000000000005.log"])
    try host.reopen()
    #expect(host.log.logStartOffset == Offset(5) && host.log.logEndOffset == Offset(6))
  }

  @Test("old segments that a full disk has kept are removed when there is room")
  func leftOverFiles() throws {
    let size = keyed([("a", "0")]).count
    let host = try SimulatedHost(
      LogConfiguration(segmentBytesMax: 2 * size, checkpointBytes: 100_000, retentionAge: nil, retentionBytes: size))
    for index in 0..<5 { try host.append(keyed([("a", "\(index)")])) }
    try host.perform()
    host.disk.bytesMax = host.disk.usedBytes
    func retain() throws {
      host.ask { log, effects in
        log.applyRetention(now: host.now, highWatermark: log.logEndOffset, into: &effects)
      }
      try host.perform()
    }
    try retain()
    #expect(host.log.state == .open && host.log.logStartOffset == Offset(4))
    #expect(host.disk.fileNames().filter { $0.hasSuffix(".log") }.count == 3)
    host.disk.bytesMax = .max
    host.ask { log, effects in log.mend(into: &effects) }
    try host.perform()
    #expect(host.disk.fileNames().filter { $0.hasSuffix(".log") } == ["00000000000000000004.log"])
  }

  @Test("a segment whose successor is not written yet is left alone: without room for it, it is the last one again")
  func unwrittenSuccessor() throws {
    let size = keyed([("a", "0")]).count
    let host = try CompactionTests.host(CompactionTests.configuration(segmentBytes: 2 * size))
    for index in 0..<6 { try host.append(keyed([("a", "\(index)")])) }
    try host.perform()
    try host.append(keyed([("a", "6")]))
    #expect(host.log.segmentsCount == 4)
    var cleaner = try #require(host.cleaner())
    cleaning: while true {
      switch try cleaner.step() {
      case .working: break
      case .swap(let segment): host.ask { log, effects in #expect(log.swap(in: segment, into: &effects)) }
      case .finished(let pass):
        #expect(pass.end == Offset(4))
        break cleaning
      }
    }
    host.disk.bytesMax = host.disk.usedBytes
    try host.perform()
    #expect(!host.failures.isEmpty && host.log.logEndOffset == Offset(6))
    host.disk.bytesMax = .max
    host.ask { log, effects in log.mend(into: &effects) }
    try host.perform()
    try host.append(keyed([("b", "6")]))
    try host.perform()
    #expect(try host.readRecords().suffix(3).map(\.offset.rawValue) == [4, 5, 6])
    try host.reopen()
    #expect(try host.readRecords().suffix(3).map(\.offset.rawValue) == [4, 5, 6])
  }

  @Test("what is written counts step by step, so that a rate holds within a segment too")
  func writtenInSteps() throws {
    let host = try CompactionTests.host(CompactionTests.configuration(segmentBytes: 3 << 20))
    let value = String(repeating: "v", count: 100_000)
    for index in 0..<35 { try host.append(keyed([("k\(max(index, 1))", value)])) }
    try host.perform()
    var cleaner = try #require(host.cleaner())
    while true {
      let before = cleaner.progress.writtenBytes
      let step = try cleaner.step()
      #expect(cleaner.progress.writtenBytes - before < 1_200_000)
      if case .working = step { continue }
      guard case .swap(let segment) = step else { throw Unexpected(what: "nothing was rewritten") }
      return #expect(cleaner.progress.writtenBytes == host.disk.size(of: .records(segment.id)))
    }
  }
}
