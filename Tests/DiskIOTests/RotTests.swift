import Bytes
import CFaultyDisk
import Glibc
import Model
import RecordBatch
import Runtime
import SegmentedLog
import Testing

@testable import DiskIO

/// Flips bits in any of a log's files, while it is open or closed. Every read must return the original data or an
/// error, and everything except records must be repaired automatically.
@Suite("Files that rot")
struct RotTests {
  private static let configuration = LogConfiguration(
    segmentBytesMax: 6000, indexIntervalBytes: 300, checkpointBytes: 2500)
  private static let start: Int64 = 1_700_000_000_000

  /// What was written, with each batch as it is stored in the log.
  private struct Written {
    var batches: [(offset: Int64, bytes: [UInt8])] = []
    var times: [(offset: Int64, time: Int64)] = []
    var end: Int64 = 0
  }

  private func write(_ log: TestLog, _ random: inout Seeded) async throws -> Written {
    var written = Written()
    for round in 0..<8 {
      var batches: [[UInt8]] = []
      for _ in 0..<6 {
        // Timestamps increase unevenly, so that a wrong time index is noticed.
        let time = Self.start + written.end * 10 + Int64(random.next(40))
        let count = 1 + random.next(3)
        batches.append(try batch(count, bytes: 20 + random.next(200), timestamp: time))
        written.batches.append((written.end, stamped(batches.last ?? [], written.end, epoch: Int32(1 + round / 4))))
        for index in 0..<count { written.times.append((written.end + Int64(index), time + Int64(index))) }
        written.end += Int64(count)
      }
      _ = try await log.append(batches, epoch: Int32(1 + round / 4))
    }
    return written
  }

  /// The log's files with their sizes.
  private func files(_ bench: Workbench) throws -> [(path: String, size: Int)] {
    let folder = "\(bench.path)/\(Workbench.partition(0))"
    return try SystemCalls.names(in: folder).filter { $0 != "lock" }.sorted().compactMap { name in
      let path = "\(folder)/\(name)"
      return try SystemCalls.size(path).flatMap { $0 > 0 ? (path, $0) : nil }
    }
  }

  /// Flips a random bit in place. Returns the file and the position.
  private func flip(_ bench: Workbench, _ random: inout Seeded) throws -> (path: String, position: Int) {
    let files = try files(bench)
    // Each kind of file is equally likely, regardless of size.
    let suffix = [".log", ".index", ".timeindex", "/manifest", "/epochs"][random.next(5)]
    let kind = files.filter { $0.path.hasSuffix(suffix) }
    let file = kind[random.next(kind.count)]
    let position = random.next(suffix == "/epochs" ? 512 : file.size)
    try flip(file.path, position, bit: random.next(8))
    return (file.path, position)
  }

  private func flip(_ path: String, _ position: Int, bit: Int) throws {
    let descriptor = Glibc.open(path, O_RDWR)
    defer { Glibc.close(descriptor) }
    var byte: UInt8 = 0
    try #require(pread(descriptor, &byte, 1, off_t(position)) == 1)
    byte ^= 1 << UInt8(bit)
    try #require(pwrite(descriptor, &byte, 1, off_t(position)) == 1)
    try #require(fsync(descriptor) == 0)
  }

  /// Reads everything as a consumer does: if a batch has a wrong checksum or position, it is requested again with
  /// `checked`.
  private func readAll(_ log: TestLog, _ written: Written) async throws -> LogFailure? {
    var offset: Int64 = 0
    var expected = written.batches[...]
    while offset < written.end {
      var bytes: [UInt8]
      do {
        bytes = try await log.read(offset, bytesMax: 1000)
        if !isSound(bytes, from: offset) { bytes = try await readChecked(log, offset) }
      } catch let failure as LogFailure { return failure }
      try #require(!bytes.isEmpty)
      var position = 0
      while position < bytes.count, let next = expected.popFirst() {
        try #require(Array(bytes[position...].prefix(next.bytes.count)) == next.bytes, "the batch at \(next.offset)")
        position += next.bytes.count
        offset = expected.first?.offset ?? written.end
      }
    }
    return nil
  }

  private func isSound(_ bytes: [UInt8], from offset: Int64) -> Bool {
    bytes.withUnsafeBytes { bytes in
      var batches = RecordBatchSequence(bytes)
      var expected = offset
      do {
        while let batch = try batches.next() {
          try batch.validateChecksum()
          guard batch.header.baseOffset.rawValue == expected else { return false }
          expected = batch.header.nextOffset.rawValue
        }
      } catch { return false }
      return true
    }
  }

  @Test("records are still read after the indexes of closed segments have been removed")
  func missingIndexes() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let configuration = LogConfiguration(segmentBytesMax: 4000, indexIntervalBytes: 100)
    var log = try await bench.open(folder, 0, configuration)
    var random = Seeded(1)
    let written = try await write(log, &random)
    try await log.close()
    for file in try files(bench) where file.path.hasSuffix("index") { unlink(file.path) }
    log = try await bench.open(folder, 0, configuration)
    #expect(try await readAll(log, written) == nil)
    try await log.close()
  }

  @Test("only a read that keeps failing, on a disk that reads other files, is damage", arguments: 0..<3)
  func badSector(kind: Int) async throws {
    let (files, times, reason) =
      [("/*.log", 1, nil), ("/*.log", .max, .dataCorrupt), ("/*", .max, .diskFailed)][kind]
      as (String, Int, ErrorReason?)
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    _ = try await log.append([batch()])
    let fault = Fault(.broken, bench.path + files, calls: faulty_read, times: times)
    #expect(try await scrub(log).damage?.reason == reason && fault.changedCount > 0)
  }

  @Test("a folder keeps the scrub's bookmarks, and has none if any of their bytes has rotted")
  func bookmarks() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let kept = [Int32(0), 7].map {
      ScrubBookmark(TopicPartition(topic: UUID128(high: 1, low: 2), partition: PartitionIndex($0)), at: Offset(1 << 40))
    }
    #expect(folder.scrubBookmarks().isEmpty)
    try folder.keep(kept)
    #expect(folder.scrubBookmarks() == kept)
    let whole = try #require(try SystemCalls.contents("\(bench.path)/scrub", bytesMax: 4096))
    for position in whole.indices {
      var rotten = whole
      rotten[position] ^= 1
      try SystemCalls.replace("scrub", in: bench.path, with: rotten)
      #expect(folder.scrubBookmarks().isEmpty)
    }
  }

  @Test("indexes that are removed while the log is idle are rebuilt, and it goes on")
  func indexesRemovedWhileOpen() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(
      try bench.folder(), 0, LogConfiguration(indexIntervalBytes: 100, checkpointBytes: 2500))
    var random = Seeded(1)
    let written = try await write(log, &random)
    for file in try files(bench) where file.path.hasSuffix("index") { unlink(file.path) }
    try await log.get { $0.releaseFiles() }
    #expect(try await scrub(log).mended > 0)
    #expect(try await readAll(log, written) == nil)
    _ = try await log.append([batch()], epoch: 2)
    try await scrubUntilSound(log)
    try await log.close()
  }

  @Test("a busy log whose folder is removed is damaged, and its disk is not", arguments: [false, true])
  func folderRemovedWhileOpen(meetsCheckpoint: Bool) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let (log, other) = (try await bench.open(folder, 0, Self.configuration), try await bench.open(folder, 1))
    _ = try await log.append([batch(bytes: 5900), batch(3)])
    try SystemCalls.removeFolder(bench.file(""))
    try await Task.sleep(for: LinkWatch.interval)
    let failure = await #expect(throws: LogFailure.self) {
      if meetsCheckpoint {
        try await log.answers { $0.deleteRecords(before: Offset(2), completion: $1) }
      } else {
        _ = try await log.append([batch()])
      }
    }
    #expect(failure?.reason == .dataCorrupt)
    _ = try await other.append([batch()])
  }

  @Test(
    "a segment that has lost its end is damaged, and not filled up with zeros",
    arguments: [(nil, true), (10, true), (10, false)] as [(Int?, Bool)])
  func shortened(leftBytes: Int?, isReopened: Bool) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let first = try await bench.open(folder)
    _ = try await first.append([batch()])
    if isReopened { try await first.close() }
    let log = isReopened ? try await bench.open(folder) : first
    let path = bench.file("00000000000000000000.log")
    try #require((leftBytes.map { truncate(path, off_t($0)) } ?? unlink(path)) == 0)
    let failure = await #expect(throws: LogFailure.self) { _ = try await log.append([batch()]) }
    #expect(failure?.reason == .dataCorrupt)
    #expect(try SystemCalls.size(path) == leftBytes)
  }

  @Test("a log whose records are all deleted does not begin at offset 0 again for want of its manifest")
  func emptiedWithoutManifest() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder)
    _ = try await log.append([batch(3)])
    try await log.answers { $0.deleteRecords(before: Offset(3), completion: $1) }
    try await log.close()
    folder.release()
    try #require(unlink(bench.file("manifest")) == 0)
    let failure = await #expect(throws: LogFailure.self) { _ = try await bench.open(try bench.folder()) }
    #expect(failure?.reason == .dataCorrupt)
  }

  @Test("verified batches stay as they are while readers hold them, and only a few readers hold memory")
  func heldByReaders() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    let batches = try (0..<3).map { try batch(1, bytes: 1_000_000 + $0) }
    _ = try await log.append(batches)
    let (path, offsets) = (bench.file("00000000000000000000.log"), (Int64(0)..<21).map { $0 % 3 })
    let payloads = try await log.get { log in
      try whileCached([path]) {
        try offsets.compactMap { offset -> Payload? in
          let answer = try log.read(from: Offset(offset), bytesMax: 1, below: log.writtenEndOffset, check: .atOnce)
          return if case .read(let read) = answer { read.batches } else { nil }
        }
      }
    }
    try #require(payloads.count == offsets.count)
    #expect(try payloads.map { try $0.contents().array } == offsets.map { stamped(batches[Int($0)], $0) })
    #expect(payloads.count { $0.slice != nil } == 16)

    // Only the last batch's offset changes, which its own checksum does not cover.
    try flip(path, batches.dropLast().reduce(0) { $0 + $1.count }, bit: 0)
    #expect(throws: LogFailure.self) { try payloads.last?.contents() }
  }

  private func readChecked(_ log: TestLog, _ offset: Int64) async throws -> [UInt8] {
    let read = try await log.answers { (log, completion: @escaping (Result<LogRead?, LogFailure>) -> Void) in
      switch try log.read(from: Offset(offset), bytesMax: 1000, below: log.writtenEndOffset, check: .lookUp) {
      case .lookUp(let search): log.look(up: search, completion: completion)
      default: completion(.failure(.closed))
      }
    }
    return try read.map { try $0.batches.contents().withUnsafeBytes { Array($0) } } ?? []
  }

  /// Looks up random times: each result must be the right one or an error.
  private func askTimes(_ log: TestLog, _ written: Written, _ random: inout Seeded) async throws {
    for _ in 0..<20 {
      let time = Self.start + Int64(random.next(Int(written.end) * 10 + 60)) - 10
      let right = written.times.first { $0.time >= time }
      do {
        let found = try await log.answers {
          (log, completion: @escaping (Result<TimestampedOffset?, LogFailure>) -> Void) in
          log.offset(atOrAfter: Timestamp(time), below: log.writtenEndOffset, completion: completion)
        }
        #expect(found?.offset.rawValue == right?.offset, "the first record at or after \(time - Self.start)")
      } catch let failure as LogFailure {
        guard case .damaged = failure else { throw failure }
      }
    }
  }

  /// Scrubs the whole log. Returns the damage found and the number of repairs.
  private func scrub(_ log: TestLog) async throws -> (damage: LogFailure?, mended: Int) {
    var place: SegmentCheck.CheckedPlace?
    var mended = 0
    while let check = try await log.get({ [place] in $0.check(after: place, bytesMax: 2000) }) {
      do {
        let outcome = try await log.answers {
          (log, completion: @escaping (Result<SegmentCheck.Outcome, LogFailure>) -> Void) in
          log.perform(check, completion: completion)
        }
        if outcome.indexes == .damaged { mended += 1 }
        place = outcome.reached
      } catch let failure as LogFailure { return (failure, mended) }
    }
    let isSound = try await log.answers { (log, completion: @escaping (Result<Bool, LogFailure>) -> Void) in
      log.checkManifest(completion: completion)
    }
    return (nil, mended + (isSound ? 0 : 1))
  }

  /// Scrubs until nothing is left to repair.
  private func scrubUntilSound(_ log: TestLog) async throws {
    for _ in 0..<3000 {
      let found = try await scrub(log)
      try #require(found.damage == nil)
      if found.mended == 0 { return }
      try await Task.sleep(for: .milliseconds(10))
    }
    Issue.record("the log does not become sound")
  }

  @Test(
    "while the log is open: nothing wrong is read, the rot is found, and all but records are mended", arguments: 0..<60)
  func whileOpen(seed: Int) async throws {
    var random = Seeded(UInt64(seed))
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    var log = try await bench.open(folder, 0, Self.configuration)
    let written = try await write(log, &random)
    if random.next(2) == 0 {
      // Reopening the log clears its memory of the data.
      try await log.close()
      log = try await bench.open(folder, 0, Self.configuration)
    }
    try await scrubUntilSound(log)
    let flipped = try flip(bench, &random)
    let isInRecords = flipped.path.hasSuffix(".log")

    let failure = try await readAll(log, written)
    #expect(isInRecords || failure == nil, "\(flipped): \(failure.map { "\($0)" } ?? "")")
    try await askTimes(log, written, &random)
    let found = try await scrub(log)
    #expect((found.damage != nil) == isInRecords, "\(flipped): \(found)")
    if isInRecords {
      guard case .damaged = found.damage else { throw found.damage ?? .closed }
    } else {
      // The damage may have been repaired by a reader, or when the segment was closed.
      try await scrubUntilSound(log)
      try await log.close()
      log = try await bench.open(folder, 0, Self.configuration)
      #expect(log.report?.wasClean == true)
      try await scrubUntilSound(log)
      #expect(try await readAll(log, written) == nil)
      try await askTimes(log, written, &random)
    }
    try await log.close()
    folder.release()
  }

  @Test("before a start: the log is refused, or nothing wrong is read from it and the rot is found", arguments: 0..<60)
  func beforeStart(seed: Int) async throws {
    var random = Seeded(UInt64(1000 + seed))
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    var log = try await bench.open(folder, 0, Self.configuration)
    let written = try await write(log, &random)
    try await log.close()
    let flipped = try flip(bench, &random)
    do { log = try await bench.open(folder, 0, Self.configuration) } catch let failure as LogFailure {
      guard case .damaged = failure else { throw failure }
      return #expect(flipped.path.hasSuffix("manifest"), "\(flipped): \(failure)")
    }
    let isInRecords = flipped.path.hasSuffix(".log")
    let failure = try await readAll(log, written)
    #expect((failure != nil) == isInRecords, "\(flipped): \(failure.map { "\($0)" } ?? "")")
    try await askTimes(log, written, &random)
    if isInRecords {
      #expect(try await scrub(log).damage != nil, "\(flipped)")
    } else {
      try await scrubUntilSound(log)
      #expect(try await readAll(log, written) == nil)
      try await askTimes(log, written, &random)
    }
    try await log.close()
  }
}

extension Seeded {
  /// A random number below `bound`.
  fileprivate mutating func next(_ bound: Int) -> Int { Int.random(in: 0..<max(bound, 1), using: &self) }
}
