import Model
import RecordBatch
import SegmentedLog
import Simulation
import Testing

@Suite("Reading a log through")
struct ScrubTests {
  /// A log with several segments in two leader epochs, and more batches than fit into one piece.
  private func written() throws -> SimulatedHost {
    let host = try SimulatedHost(LogConfiguration(segmentBytesMax: 900, indexIntervalBytes: 100))
    for index in 0..<12 { try host.append(batch(2, bytes: 60), epoch: index < 5 ? 3 : 4) }
    try host.perform()
    return host
  }

  /// Scrubs everything durable, and returns the result of each piece.
  private func outcomes(_ host: SimulatedHost, bytesMax: Int = 300) throws -> [SegmentCheck.Outcome] {
    var found: [SegmentCheck.Outcome] = []
    while let check = host.log.check(after: found.last?.reached, bytesMax: bytesMax) {
      #expect(host.log.stillHolds(check))
      found.append(try check.perform(on: host.disk))
    }
    return found
  }

  /// Scrubs everything durable, and returns the end of each piece.
  @discardableResult
  private func pass(_ host: SimulatedHost, bytesMax: Int = 300) throws -> [LogPosition] {
    let found = try outcomes(host, bytesMax: bytesMax)
    #expect(found.allSatisfy { $0.indexes == .fine })
    return found.map(\.reached.position)
  }

  /// Modifies a file's bytes.
  private func withFile(_ file: LogFile, of host: SimulatedHost, _ body: (inout [UInt8]) throws -> Void) rethrows {
    try body(&host.disk.files[file.name]!.current)
  }

  @Test("a batch is salvaged only if it is intact and has the very offset and epoch")
  func salvage() throws {
    let host = try written()
    func salvaged(_ offset: Int64, _ epoch: Int32) throws -> Bool {
      try host.disk.salvage(batchAt: Offset(offset), writtenIn: LeaderEpoch(epoch)) != nil
    }
    withFile(.records(SegmentID(.zero)), of: host) { $0[100] ^= 1 }
    #expect(try [salvaged(2, 3), salvaged(22, 4)] == [true, true])
    #expect(try ![salvaged(0, 3), salvaged(3, 3), salvaged(2, 4), salvaged(24, 4)].contains(true))
    let history = LogHistory(epochs: host.log.epochs, tombstonesRemovedEnd: Offset(4))
    #expect(history.epoch(toSalvage: Offset(2)) == nil && history.epoch(toSalvage: Offset(4)) == LeaderEpoch(3))
  }

  @Test("a batch is salvaged from behind one whose header is gone")
  func salvageBehindZeros() throws {
    let host = try SimulatedHost(LogConfiguration())
    for _ in 0..<3 { try host.append(batch(2, bytes: 60), epoch: 3) }
    try host.perform()
    withFile(.records(SegmentID(.zero)), of: host) { $0.replaceSubrange(..<100, with: repeatElement(0, count: 100)) }
    let found = try [0, 2, 4].map { try host.disk.salvage(batchAt: Offset($0), writtenIn: LeaderEpoch(3)) != nil }
    #expect(found == [false, true, true])
  }

  @Test("and from behind one in which any bit has flipped")
  func salvageBehindFlip() throws {
    let host = try SimulatedHost(LogConfiguration())
    for _ in 0..<3 { try host.append(batch(2, bytes: 60), epoch: 3) }
    try host.perform()
    for bit in 0..<8 * (RecordBatchHeader.byteCount + 2) {
      func flip() { withFile(.records(SegmentID(.zero)), of: host) { $0[bit / 8] ^= 1 << (bit % 8) } }
      flip()
      #expect(try host.disk.salvage(batchAt: Offset(2), writtenIn: LeaderEpoch(3)) != nil, "byte \(bit / 8)")
      flip()
    }
  }

  @Test("a batch within a record's value is not salvaged")
  func salvageEmbedded() throws {
    var inner = batch()
    inner.withUnsafeMutableBytes { RecordBatchStamp.stamp($0, baseOffset: Offset(1), leaderEpoch: LeaderEpoch(3)) }
    var builder = RecordBatchBuilder()
    builder.append(key: nil, value: inner, timestamp: Timestamp(0))
    let host = try SimulatedHost(LogConfiguration())
    for each in [try builder.build(), batch(fill: 0x42)] { try host.append(each, epoch: 3) }
    try host.perform()
    withFile(.records(SegmentID(.zero)), of: host) { $0.replaceSubrange(..<61, with: repeatElement(0, count: 61)) }
    #expect(try host.disk.salvage(batchAt: Offset(1), writtenIn: LeaderEpoch(3)) != inner)
  }

  @Test("indexes whose last entries are still on their way have not rotted")
  func whileClosing() throws {
    let host = try written()
    host.ask { $0.closeSegment($0.end.segment, now: Timestamp(0), into: &$1) }
    try pass(host)
  }

  @Test("nor have those that are being truncated")
  func whileTruncating() throws {
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 100))
    for _ in 0..<12 { try host.append(batch(bytes: 100)) }
    host.ask { $0.rewriteManifest(into: &$1) }
    try host.perform()
    let point = try host.log.truncationLookup(to: Offset(6)).perform(on: host.disk)
    host.ask { $0.truncate(to: point, into: &$1) }
    let check = try #require(host.log.check(after: nil, bytesMax: 1 << 20))
    try host.perform()
    #expect(try check.perform(on: host.disk).indexes == .fine)
  }

  @Test("a pass resumes at the start of an offset's segment, or of the log if the offset is beyond its end")
  func resuming() throws {
    let log = try written().log
    let last = log.end.segment.base
    let starts = [last + 1, log.logEndOffset + 1].map { log.check(after: nil, orAt: $0, bytesMax: 1)?.start.position }
    #expect(last > .zero && starts.map { $0?.offset } == [last, .zero])
  }

  @Test("a pass reads every durable batch once, piece by piece, and ends", arguments: [1, 300, 1 << 20])
  func whole(bytesMax: Int) throws {
    let host = try written()
    #expect(host.log.segmentsCount > 2)
    let found = try outcomes(host, bytesMax: bytesMax)
    let ends = found.map(\.reached.position)
    #expect(ends.last == host.log.syncedEnd)
    let segments = host.log.segmentSummaries.map(\.sizeInBytes)
    let bySegment = Dictionary(grouping: ends, by: \.segment)
    #expect(bySegment.count == segments.count)
    #expect(bySegment.values.map { $0.map(\.position).max() ?? 0 }.sorted() == segments.sorted())
    // Data that is not durable yet is not checked.
    try host.append(batch(), epoch: 4)
    #expect(host.log.check(after: found.last?.reached, bytesMax: bytesMax) == nil)
    try host.perform()
    #expect(host.log.check(after: found.last?.reached, bytesMax: bytesMax) != nil)
  }

  @Test("a pass goes on behind a segment that has been compacted while it was read")
  func compactedMeanwhile() throws {
    let host = try SimulatedHost(CompactionTests.configuration(segmentBytes: 400))
    for index in 0..<20 { try host.append(keyed([("key \(index / 2)", "v")], timestamp: host.now.rawValue)) }
    try host.perform()
    let reached = try #require(host.log.check(after: nil, bytesMax: 1)).perform(on: host.disk).reached
    try host.clean()
    let next = try #require(host.log.check(after: reached, bytesMax: 1)).perform(on: host.disk).reached
    #expect(next.position.segment.base == host.log.segmentSummaries[1].offsets.lowerBound)
  }

  @Test("an active segment that is replaced by another log's is found")
  func replaced() throws {
    let (host, other) = (try SimulatedHost(LogConfiguration()), try SimulatedHost(LogConfiguration()))
    for (each, value) in [(host, "a"), (other, "b")] {
      try each.append(keyed([("key", value)], timestamp: 0))
      try each.perform()
    }
    try pass(host)
    let file = LogFile.records(SegmentID(.zero))
    withFile(file, of: other) { bytes in withFile(file, of: host) { $0 = bytes } }
    #expect(throws: LogFailure.self) { try pass(host) }
  }

  @Test("a flipped bit is found wherever it is")
  func flips() throws {
    let host = try written()
    let names = host.log.segmentSummaries.map { LogFile.records($0.id).name }
    var flipped = 0
    for name in names {
      for position in host.disk.files[name]!.current.indices {
        host.disk.files[name]!.current[position] ^= 1 << UInt8(position % 8)
        #expect(throws: LogFailure.self, "byte \(position) of \(name)") { try pass(host) }
        host.disk.files[name]!.current[position] ^= 1 << UInt8(position % 8)
        flipped += 1
      }
    }
    #expect(flipped == host.log.sizeInBytes)
    try pass(host)
  }

  @Test(
    "a batch that takes the place of another one, with everything about it right, is found by the segment's checksum")
  func otherBatch() throws {
    let host = try written()
    let first = try #require(host.log.segmentSummaries.first)
    let bytes = host.disk.files[LogFile.records(first.id).name]!.current
    let original = try bytes.withUnsafeBytes { try RecordBatchView(startOf: $0).header }
    // Simulates a disk that loses a write and keeps returning the previous content.
    var other = batch(2, bytes: 60, fill: 0x5a)
    other.withUnsafeMutableBytes {
      RecordBatchStamp.stamp($0, baseOffset: original.baseOffset, leaderEpoch: LeaderEpoch(3))
    }
    #expect(other.count == original.sizeInBytes)
    withFile(.records(first.id), of: host) { $0.replaceSubrange(0..<other.count, with: other) }
    #expect(throws: LogFailure.self) { try pass(host) }
    host.now = Timestamp(host.now.rawValue + 1)
    try host.reopen()
    #expect(throws: LogFailure.self, "the manifest knows it after a start, too") { try pass(host) }
  }

  @Test("a flipped bit in an index is found, and the index is as before once it has been made anew")
  func indexFlips() throws {
    let host = try written()
    let closed = host.log.segmentSummaries.filter { !$0.isActive }.map(\.id)
    var flipped = 0
    for file in closed.flatMap({ [LogFile.offsetIndex($0), .timeIndex($0)] }) {
      let before = host.disk.files[file.name]!.current
      for position in before.indices {
        withFile(file, of: host) { $0[position] ^= 1 << UInt8(position % 8) }
        let wrong = try outcomes(host).filter { $0.indexes == .damaged }
        #expect(wrong.map(\.reached.position.segment) == [file.segment], "byte \(position) of \(file)")
        let work = try #require(host.log.indexRebuild(ofSegment: file.segment!))
        let rebuilt = try work.perform(on: host.disk)
        host.ask { log, effects in log.installIndexes(rebuilt, into: &effects) }
        try host.perform()
        try pass(host)
        flipped += 1
      }
    }
    #expect(flipped > 50)
  }

  @Test("indexes of the segment that is written to are checked up to the checkpoint, and made anew once it is closed")
  func activeIndexFlips() throws {
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 100))
    for _ in 0..<12 { try host.append(batch(2, bytes: 60), epoch: 3) }
    host.ask { log, effects in log.rewriteManifest(into: &effects) }
    try host.perform()
    try pass(host)
    let active = try #require(host.log.segmentSummaries.last).id
    for file in [LogFile.offsetIndex(active), .timeIndex(active)] {
      #expect(host.disk.files[file.name]!.current.count >= 12)
    }
    withFile(.timeIndex(active), of: host) { $0[3] ^= 4 }
    #expect(try outcomes(host).map(\.indexes).reversed().prefix(2) == [.damaged, .fine])
    let now = host.now
    host.ask { log, effects in log.closeSegment(active, now: now, into: &effects) }
    try host.perform()
    let rebuilt = try #require(host.log.indexRebuild(ofSegment: active)).perform(on: host.disk)
    host.ask { log, effects in log.installIndexes(rebuilt, into: &effects) }
    try host.perform()
    try pass(host)
    try host.reopen()
    try pass(host)
  }

  @Test(
    "what a cut has left unknown is known again once the indexes have been made anew, and not before they are written",
    arguments: [false, true])
  func afterCut(isDiskFull: Bool) throws {
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 100))
    for _ in 0..<6 { try host.append(batch(2, bytes: 60), epoch: 3) }
    try host.perform()
    let cut = try host.log.truncationLookup(to: Offset(7)).perform(on: host.disk)
    host.ask { log, effects in log.truncate(to: cut, into: &effects) }
    let (active, now) = (try #require(host.log.segmentSummaries.last).id, host.now)
    host.ask { log, effects in log.closeSegment(active, now: now, into: &effects) }
    try host.perform()
    func rebuild() throws {
      #expect(try outcomes(host).filter { $0.indexes == .unknown }.map(\.reached.position.segment) == [active])
      let rebuilt = try #require(host.log.indexRebuild(ofSegment: active)).perform(on: host.disk)
      host.ask { log, effects in log.installIndexes(rebuilt, into: &effects) }
      #expect(try !outcomes(host).contains { $0.indexes == .damaged })
      try host.perform()
    }
    if isDiskFull {
      host.disk.bytesMax = 0
      try rebuild()
      #expect(!host.failures.isEmpty)
      host.disk.bytesMax = .max
    }
    try rebuild()
    try pass(host)
    // A later failure does not undo what has been written.
    host.disk.bytesMax = 0
    host.ask { log, effects in log.rewriteManifest(into: &effects) }
    try host.perform()
    try pass(host)
  }

  @Test("a manifest that has rotted is found by any flipped bit, and written anew from memory")
  func manifestFlips() throws {
    let host = try written()
    let count = host.disk.files[LogFile.manifest.name]!.current.count
    for position in 0..<count {
      #expect(try host.log.manifestCheck.perform(on: host.disk))
      withFile(.manifest, of: host) { $0[position] ^= 1 << UInt8(position % 8) }
      #expect(try !host.log.manifestCheck.perform(on: host.disk), "byte \(position)")
      host.ask { log, effects in log.rewriteManifest(into: &effects) }
      try host.perform()
    }
    #expect(try host.log.manifestCheck.perform(on: host.disk))
    try host.reopen()
    try pass(host)
  }

  @Test("an older copy of the manifest is found, because the next start would delete the segments behind it")
  func olderManifest() throws {
    let host = try written()
    let old = host.disk.files[LogFile.manifest.name]
    try host.append(batch(bytes: 800), epoch: 4)
    try host.perform()
    #expect(try host.log.manifestCheck.perform(on: host.disk))
    host.disk.files[LogFile.manifest.name] = old
    #expect(try !host.log.manifestCheck.perform(on: host.disk))
  }

  @Test("bytes behind a closed segment are found, because the next start would refuse them")
  func longerSegment() throws {
    let host = try written()
    withFile(.records(SegmentID(.zero)), of: host) { $0.append(0) }
    #expect(throws: LogFailure.self) { try outcomes(host) }
  }

  @Test("what was cut off, deleted or grown while it was read is no damage")
  func changes() throws {
    let host = try written()
    let first = try #require(host.log.check(after: nil, bytesMax: 300))
    let last = try #require(host.log.check(after: try outcomes(host).dropLast().last?.reached, bytesMax: 300))
    try host.append(batch(), epoch: 4)
    try host.perform()
    #expect(host.log.stillHolds(first) && host.log.stillHolds(last))

    let cut = try host.log.truncationLookup(to: host.log.logEndOffset - 3).perform(on: host.disk)
    host.ask { log, effects in log.truncate(to: cut, into: &effects) }
    try host.perform()
    #expect(!host.log.stillHolds(last))

    let again = try #require(host.log.check(after: nil, bytesMax: 300))
    host.ask { log, effects in log.deleteRecords(before: Offset(10), now: Timestamp(0), into: &effects) }
    host.ask { log, effects in
      log.applyRetention(now: host.now, highWatermark: log.logEndOffset, into: &effects)
    }
    try host.perform()
    #expect(!host.log.stillHolds(again))
    try pass(host)
  }
}

extension SimulatedDisk {
  fileprivate func salvage(batchAt offset: Offset, writtenIn epoch: LeaderEpoch) throws -> [UInt8]? {
    try salvage(batchAt: offset, writtenIn: epoch, among: fileNames())
  }
}
