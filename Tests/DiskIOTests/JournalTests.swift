import Bytes
import CFaultyDisk
import DiskIO
import Foundation
import Model
import RecordBatch
import Runtime
import SegmentedLog
import Testing

@Suite("A disk folder's journal")
struct JournalTests {
  private static let logsCount: Int32 = 50

  /// A copy of the folder as it would be after a power failure, if the system had written nothing to the logs since
  /// they had these sizes: it contains the synced journal and nothing else.
  private func withoutPower(_ bench: Workbench, sizes: [String: Int] = [:]) throws -> Workbench {
    let copy = bench.path + "-copy"
    try? FileManager.default.removeItem(atPath: copy)
    try FileManager.default.copyItem(atPath: bench.path, toPath: copy)
    for file in try logFiles(of: copy) { #expect(truncate("\(copy)/\(file)", sizes[file] ?? 0) == 0) }
    return try Workbench(path: copy)
  }

  /// Where the newer journal begins in the only log. What lies before may have been synced, and its journal cleared.
  private func unsyncedStart(_ bench: Workbench) throws -> Int {
    try journals(of: bench).reduce(0) { start, file in
      let head = try FileHandle(forReadingFrom: URL(fileURLWithPath: "\(bench.path)/\(file.name)")).read(upToCount: 68)
      guard let head, head.count == 68, head[24..<28].contains(where: { $0 != 0 }) else { return start }
      return max(start, head[60...].reduce(0) { $0 << 8 | Int($1) })
    }
  }

  private func logFiles(of path: String) throws -> [String] {
    try FileManager.default.subpathsOfDirectory(atPath: path).filter { $0.hasSuffix(".log") }
  }

  private func journals(of bench: Workbench) throws -> [(name: String, size: Int)] {
    try FileManager.default.contentsOfDirectory(atPath: bench.path).filter { $0.hasPrefix("journal-") }.map {
      ($0, try FileManager.default.attributesOfItem(atPath: "\(bench.path)/\($0)")[.size] as? Int ?? 0)
    }
  }

  private func open(_ count: Int32, in folder: LogFolder, on bench: Workbench) async throws -> [TestLog] {
    var logs: [TestLog] = []
    for index in 0..<count { logs.append(try await bench.open(folder, index)) }
    return logs
  }

  /// Appends to a hundred logs at a time, which fits into a group of the journal.
  private func append(_ content: [UInt8], toEach logs: [TestLog]) async throws {
    for first in stride(from: 0, to: logs.count, by: 100) {
      try await withThrowingTaskGroup(of: Void.self) { group in
        for log in logs[first...].prefix(100) { group.addTask { _ = try await log.append([content]) } }
        try await group.waitForAll()
      }
    }
  }

  @Test("makes small writes to many logs durable by few syncs, and has them back after a loss of power")
  func smallWrites() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let logs = try await open(Self.logsCount, in: folder, on: bench)
    _ = try await logs[0].append([batch()])
    let syncs = Fault(.none, "\(bench.path)*", calls: faulty_sync)
    let segmentSyncs = Fault(.none, "\(bench.path)/*.log", calls: faulty_sync)
    try await append(batch(2), toEach: logs)
    syncs.end()
    segmentSyncs.end()
    #expect(syncs.seenCount > 0 && syncs.seenCount < Int(Self.logsCount))
    #expect(segmentSyncs.seenCount == 0)
    let next = try withoutPower(bench)
    defer { next.stop() }
    let again = try next.folder()
    #expect(try journals(of: next).isEmpty)
    for index in 1..<Self.logsCount {
      let log = try await next.open(again, index)
      #expect(try await log.read(0) == stamped(batch(2), 0))
    }
  }

  @Test("takes the small writes of a group with a large one, which alone is synced in place")
  func nextToLarge() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let logs = try await open(20, in: bench.folder(), on: bench)
    _ = try await logs[1].append([batch()])
    let contents = try logs.indices.map { try batch(bytes: $0 == 0 ? 1_000_000 : 10) }
    let ofLarge = Fault(.none, "\(bench.path)/\(Workbench.partition(0))/*", calls: faulty_sync)
    let ofJournal = Fault(.none, "\(bench.path)/journal-*", calls: faulty_sync)
    let all = Fault(.none, "\(bench.path)*", calls: faulty_sync)
    try await bench.on {
      for (log, content) in zip(logs, contents) {
        try log.bound.value.append(ByteSlice(content), leaderEpoch: .zero, sync: .immediately, now: wallClock())
      }
    }
    for log in logs { try await until("the sync") { try await log.get { $0.syncedEndOffset == $0.logEndOffset } } }
    // The large one's write-back is begun, and then waited for.
    #expect([ofLarge, ofJournal, all].map(\.seenCount) == [2, 1, 3])
    let next = try withoutPower(bench)
    defer { next.stop() }
    let again = try next.folder()
    for index: Int32 in 2..<20 { #expect(try await next.open(again, index).read(0) == stamped(batch(), 0)) }
  }

  @Test("has a resting log keep its file open for as long as others write")
  func keptOpen() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let logs = try await open(2, in: bench.folder(), on: bench)
    let folder = "\(bench.path)/\(Workbench.partition(0))/"
    try await until("a rest within a second of a write") {
      // An attempt that came too late has closed the file.
      for log in logs { _ = try await log.append([batch()]) }
      return try await logs[0].get { $0.rest() }
    }
    #expect(try openFilesCount(below: folder) > 0)
    try await until("the pause") { try await !logs[0].get { $0.rest() } }
    #expect(try openFilesCount(below: folder) == 0)
  }

  @Test("is replayed again if the first sync fails, which may report an older failure", arguments: [1, 2])
  func replayedAgain(failuresCount: Int) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    _ = try await bench.open(bench.folder()).append([batch()])
    let next = try withoutPower(bench)
    defer { next.stop() }
    // Only a sync of the whole disk asks for the status.
    let broken = Fault(.broken, next.path, calls: faulty_status, times: failuresCount)
    let writes = Fault(.none, "\(next.path)/*.log", calls: faulty_write)
    let folder = try? next.folder()
    #expect(broken.changedCount == failuresCount && writes.seenCount == 2)
    #expect((folder == nil) == (failuresCount == 2))
    #expect(try journals(of: next).isEmpty == (failuresCount == 1))
  }

  @Test("needs no room for a replay, unless a log lacks something", arguments: ["nothing", "its end", "a byte"])
  func replayedWithoutRoom(lacking: String) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    for _ in 0..<3 { _ = try await log.append([batch()]) }
    let name = try #require(try logFiles(of: bench.path).first)
    var bytes = try Data(contentsOf: URL(fileURLWithPath: "\(bench.path)/\(name)"))
    if lacking == "its end" { bytes.removeLast() }
    if lacking == "a byte" { bytes[bytes.count / 2] ^= 1 }
    let next = try withoutPower(bench)
    defer { next.stop() }
    try bytes.write(to: URL(fileURLWithPath: "\(next.path)/\(name)"))
    let full = Fault(.full, "\(next.path)/*.log", calls: faulty_write, times: .max)
    #expect(((try? next.folder()) != nil) == (lacking == "nothing"))
    #expect(full.changedCount > 0)
    #expect(try journals(of: next).isEmpty == (lacking == "nothing"))
  }

  @Test(
    "owns up to rot anywhere but in its last group, until a registration has told of it", arguments: 0..<3,
    [0..<1, 20..<21, 100..<101, 0..<512])
  func rot(group: Int, spoiled: Range<Int>) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder)
    for _ in 0..<3 { _ = try await log.append([batch()]) }
    let next = try withoutPower(bench)
    defer { next.stop() }
    let file = URL(fileURLWithPath: "\(next.path)/\(try #require(try journals(of: next).first).name)")
    var bytes = try Data(contentsOf: file)
    // A flipped bit, or a sector of zeros.
    for index in spoiled.map({ group * 4096 + $0 }) { bytes[index] ^= spoiled.count == 1 ? 1 : bytes[index] }
    try bytes.write(to: file)
    try next.folder().release()
    let unreadable = Fault(.broken, "\(next.path)/\(LogFolder.lostWritesName)", calls: faulty_look)
    #expect(throws: LogFailure.self) { try next.folder() }
    unreadable.end()
    let again = try next.folder()
    #expect(again.hasLostWrites == (group < 2))
    #expect(
      try again.open(Workbench.partition(0), configuration: LogConfiguration(), now: Timestamp(0)).logEndOffset
        == Offset(Int64(group)))
    try again.confirm(again.id, epoch: 1)
    #expect(!again.hasLostWrites)
  }

  @Test("loses only the first group to a flipped bit in its epoch")
  func rottenEpoch() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    for index: Int32 in 0..<2 { _ = try await bench.open(folder, index).append([batch()]) }
    let next = try withoutPower(bench)
    defer { next.stop() }
    let file = URL(fileURLWithPath: "\(next.path)/\(try #require(try journals(of: next).first).name)")
    var bytes = try Data(contentsOf: file)
    bytes[20] ^= 1
    try bytes.write(to: file)
    let again = try next.folder()
    #expect(again.hasLostWrites)
    #expect(try await next.open(again, 1).get { $0.logEndOffset } == Offset(1))
  }

  @Test("leaves no hole behind rot in its older file, whichever that is", arguments: [0, 1], [1, 2, nil])
  func rotInOlderFile(older: Int, rotten: Int?) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    for _ in 0..<4 { _ = try await log.append([batch()]) }
    let next = try withoutPower(bench)
    defer { next.stop() }
    var bytes = try Data(contentsOf: URL(fileURLWithPath: "\(next.path)/journal-0-0"))
    if let rotten { bytes[rotten * 4096 + 100] ^= 1 }
    try bytes[..<(3 * 4096)].write(to: URL(fileURLWithPath: "\(next.path)/journal-0-\(older)"))
    try bytes[(3 * 4096)...].write(to: URL(fileURLWithPath: "\(next.path)/journal-0-\(1 - older)"))
    let again = try next.folder()
    #expect(again.hasLostWrites == (rotten != nil))
    #expect(try await next.open(again).get { $0.logEndOffset } == Offset(Int64(rotten ?? 4)))
  }

  @Test("takes small writes also when index entries are written between them")
  func indexes() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder(), 0, LogConfiguration(indexIntervalBytes: 1))
    _ = try await log.append([batch()])
    let indexWrites = Fault(.none, "\(bench.path)/*index", calls: faulty_write)
    let syncs = Fault(.none, "\(bench.path)/*.log", calls: faulty_sync)
    _ = try await log.append(Array(repeating: batch(), count: 600))
    syncs.end()
    indexWrites.end()
    #expect(indexWrites.seenCount > 0 && syncs.seenCount == 0)
    let next = try withoutPower(bench)
    defer { next.stop() }
    #expect(try await next.open(try next.folder()).read(600) == stamped(batch(), 600))
  }

  @Test("brings back no records that were cut off, and no log that was deleted")
  func forgotten() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let cut = try await bench.open(folder, 0)
    let deleted = try await bench.open(folder, 1)
    for log in [cut, deleted] { _ = try await log.append([batch(3), batch(4)]) }
    let _: Offset = try await cut.answers { log, completion in log.truncate(to: Offset(3), completion: completion) }
    try await deleted.close()
    try folder.delete(Workbench.partition(1))
    _ = try await bench.open(folder, 1)
    let sizes = Dictionary(
      uniqueKeysWithValues: try logFiles(of: bench.path).map { name in
        let attributes = try FileManager.default.attributesOfItem(atPath: "\(bench.path)/\(name)")
        return (name, attributes[.size] as? Int ?? 0)
      })
    let next = try withoutPower(bench, sizes: sizes)
    defer { next.stop() }
    let again = try next.folder()
    #expect(!again.hasLostWrites)
    let ends = [Offset(3), .zero]
    for (index, end) in ends.enumerated() {
      let log = try await next.open(again, Int32(index))
      #expect(try await log.get { $0.logEndOffset } == end)
    }
  }

  @Test("numbers its groups from a place that nobody can guess: records may look like groups")
  func epochs() async throws {
    var epochs: Set<[UInt8]> = []
    for _ in 0..<3 {
      let bench = try Workbench()
      defer { bench.stop() }
      _ = try await bench.open(try bench.folder()).append([batch()])
      let journal = try #require(try journals(of: bench).first)
      let bytes = try Data(contentsOf: URL(fileURLWithPath: "\(bench.path)/\(journal.name)"))
      epochs.insert(Array(bytes[16..<24]))
    }
    #expect(epochs.count == 3)
  }

  @Test("takes no record for a group, not even when the sector that names the epoch reads as zeros")
  func forged() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    _ = try await bench.open(try bench.folder()).append([batch()])
    let next = try withoutPower(bench)
    defer { next.stop() }
    let file = URL(fileURLWithPath: "\(next.path)/\(try #require(try journals(of: next).first).name)")
    var group = [UInt8](try Data(contentsOf: file))
    group.replaceSubrange(16..<24, with: repeatElement(0, count: 8))
    let length = group[12..<16].reduce(0) { $0 << 8 | Int($1) }
    let checksum = group[8..<length].withUnsafeBytes { CRC32C.checksum(of: $0) }
    group.replaceSubrange(4..<8, with: withUnsafeBytes(of: checksum.bigEndian) { Array($0) })
    try Data([UInt8](repeating: 0, count: 4096) + group).write(to: file)
    #expect(try await next.open(try next.folder()).get { $0.logEndOffset } == .zero)
  }

  @Test("does not take a torn first write to a file that is used again for rot")
  func tornTurn() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    let content = try batch(1, bytes: 10_000)
    let first = URL(fileURLWithPath: "\(bench.path)/journal-0-0")
    // The first file is left as soon as the second has its whole length, and then begins with a group without pieces.
    var isLeft = false
    for _ in 0..<1000 where !isLeft {
      _ = try await log.append([content])
      isLeft = try FileHandle(forReadingFrom: first).read(upToCount: 28)?.suffix(4) == Data(count: 4)
    }
    try #require(isLeft)
    // What the first file held has been synced in the log, and no power failure takes that.
    let size = try await log.get { $0.sizeInBytes }
    let next = try withoutPower(bench, sizes: [logFiles(of: bench.path)[0]: size])
    defer { next.stop() }
    let file = URL(fileURLWithPath: "\(next.path)/journal-0-0")
    var bytes = try Data(contentsOf: file)
    bytes.replaceSubrange(512..<8192, with: repeatElement(7, count: 8192 - 512))
    try bytes.write(to: file)
    #expect(try !next.folder().hasLostWrites)
  }

  @Test("keeps nobody from cutting a log because the disk is full")
  func withoutRoom() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    let full = Fault(.full, "\(bench.path)/journal-*", calls: faulty_write, times: .max)
    defer { full.end() }
    for _ in 0..<2 { _ = try await log.append([batch(2)]) }
    #expect(full.changedCount > 0)
    let _: Offset = try await log.answers { log, completion in log.truncate(to: Offset(2), completion: completion) }
    _ = try await log.append([batch()])
    #expect(try await log.get { $0.logEndOffset } == Offset(3))
  }

  @Test("needs room to put its records back, and has what was deleted removed first")
  func replayWithoutRoom() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    _ = try await bench.open(try bench.folder()).append([batch()])
    let next = try withoutPower(bench)
    defer { next.stop() }
    let deleted = "\(next.path)/old.deleted"
    try FileManager.default.createDirectory(atPath: deleted, withIntermediateDirectories: false)
    let full = Fault(.full, "\(next.path)/*.log", calls: faulty_write)
    #expect { try next.folder() } throws: { ($0 as? LogFailure)?.reason == .diskFull }
    full.end()
    #expect(!FileManager.default.fileExists(atPath: deleted))
    #expect(try await next.open(try next.folder()).get { $0.logEndOffset } == Offset(1))
  }

  @Test("begins a new file when its own has been removed")
  func removed() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    _ = try await log.append([batch()])
    for file in try journals(of: bench) { unlink("\(bench.path)/\(file.name)") }
    try await Task.sleep(for: .milliseconds(200))
    _ = try await log.append([batch()])
    let next = try withoutPower(bench, sizes: [logFiles(of: bench.path)[0]: batch().count])
    defer { next.stop() }
    #expect(try await next.open(try next.folder()).get { $0.logEndOffset } == Offset(2))
  }

  @Test("stays small, and loses nothing, however much is written")
  func turns() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder)
    let content = try batch(1, bytes: 10_000)
    let count = 2500
    for _ in 0..<count { _ = try await log.append([content]) }
    let files = try journals(of: bench)
    #expect(files.count == 2 && files.allSatisfy { $0.size <= 8 << 20 }, "\(files)")
    let start = try unsyncedStart(bench)
    #expect((16 << 20..<count * content.count).contains(start))
    let next = try withoutPower(bench, sizes: [logFiles(of: bench.path)[0]: start])
    defer { next.stop() }
    let again = try await next.open(try next.folder())
    #expect(try await again.get { $0.logEndOffset } == Offset(Int64(count)))
  }

  @Test("takes longer turns with many logs, and restores each of them with one write for each of its files")
  func manyLogs() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let logs = try await open(500, in: folder, on: bench)
    let content = try batch(1, bytes: 3000)
    var rounds = 0
    while try journals(of: bench).allSatisfy({ $0.size <= 8 << 20 }) {
      try #require(rounds < 50)
      try await append(content, toEach: logs)
      rounds += 1
    }
    // The last three rounds are in the longer file even if each batch took a block of it.
    let sizes = try logFiles(of: bench.path).map { ($0, (rounds - 3) * content.count) }
    let next = try withoutPower(bench, sizes: Dictionary(uniqueKeysWithValues: sizes))
    defer { next.stop() }
    let writes = Fault(.none, "\(next.path)/*.log", calls: faulty_write)
    let again = try next.folder()
    writes.end()
    #expect((logs.count...2 * logs.count).contains(writes.seenCount) && !again.hasLostWrites)
    let expected = (0..<Int64(rounds)).flatMap { stamped(content, $0) }
    for index: Int32 in 0..<500 { #expect(try await next.open(again, index).read(0) == expected) }
  }

  @Test("goes on when a file cannot grow, and lets it grow again in its next turn")
  func growing() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let logs = try await open(400, in: folder, on: bench)
    let content = try batch(1, bytes: 3000)
    func write(untilBothHave bytes: Int) async throws {
      for _ in 0..<100 where try journals(of: bench).count(where: { $0.size >= bytes }) < 2 {
        try await append(content, toEach: logs)
      }
      #expect(try journals(of: bench).count { $0.size >= bytes } == 2)
    }
    try await write(untilBothHave: 8 << 20)
    let full = Fault(.full, "\(bench.path)/journal-*", calls: faulty_write)
    try await append(content, toEach: logs)
    full.end()
    #expect(full.changedCount == 1)
    try await write(untilBothHave: 9 << 20)
  }

  @Test("syncs each log of a turn, and not the whole disk, while their files stay open")
  func oneByOne() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let logs = try await open(40, in: folder, on: bench)
    let content = try batch(1, bytes: 1000)
    func hasPieces(_ half: Int) throws -> Bool {
      let head = try FileHandle(forReadingAtPath: "\(bench.path)/journal-0-\(half)")?.read(upToCount: 28)
      return head?.count == 28 && head?.suffix(4) != Data(count: 4)
    }
    try await append(content, toEach: logs)
    let syncs = Fault(.none, "\(bench.path)/*.log", calls: faulty_sync)
    defer { syncs.end() }
    let ofFolder = Fault(.none, bench.path, calls: faulty_sync)
    defer { ofFolder.end() }
    try await until("the second turn", seconds: 60) {
      try await append(content, toEach: logs)
      return try hasPieces(1)
    }
    try await until("the end of the first") { try !hasPieces(0) }
    // The folder is synced for the second file's name.
    #expect(syncs.seenCount >= 2 * logs.count && ofFolder.seenCount == 1)
  }

  @Test("writes back the logs of a long turn in slices, and syncs the whole disk, if a file has been closed")
  func slices() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let logs = try await open(200, in: folder, on: bench)
    let content = try batch(1, bytes: 4000)
    // A turn has 12.5 MiB, which is less than a log takes to be written back by itself.
    for _ in 0..<30 where try journals(of: bench).allSatisfy({ $0.size < 11 << 20 }) {
      try await logs[0].get { $0.releaseFiles() }
      try await append(content, toEach: logs)
    }
    let syncs = Fault(.none, "\(bench.path)/*.log", calls: faulty_sync)
    defer { syncs.end() }
    let whole = Fault(.none, bench.path, calls: faulty_sync)
    defer { whole.end() }
    for _ in 0..<3 { try await append(content, toEach: logs) }
    try await until("a start for each log, and a wait for each MiB") { syncs.seenCount >= logs.count + 12 }
    try await until("the sync of the whole disk") { whole.seenCount > 0 }
  }

  @Test("has files of their whole length where much is written, and loses nothing on the way there")
  func wholeLength() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    let content = try batch(1, bytes: 1000)
    var count = 0
    func write(_ more: Int) async throws {
      for _ in 0..<more { _ = try await log.append([content]) }
      count += more
    }
    /// Checks that nothing is lost in a power failure, although the last batches never reached the log's own file.
    func check() async throws {
      let start = try unsyncedStart(bench)
      #expect(start < count * content.count)
      let next = try withoutPower(bench, sizes: [logFiles(of: bench.path)[0]: start])
      defer { next.stop() }
      let again = try await next.open(try next.folder())
      #expect(try await again.get { $0.logEndOffset } == Offset(Int64(count)))
    }
    try await write(66)
    try await check()
    while try journals(of: bench).count(where: { $0.size == 8 << 20 }) < 2, count < 5000 { try await write(10) }
    #expect(count < 5000)
    try await write(100)
    try await check()
  }

  @Test(
    "has a log's own file written back little by little, and confirms nothing more if that fails",
    .timeLimit(.minutes(10)))
  func writeBack() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    let content = try batch(1, bytes: 10_000)
    _ = try await log.append([content])
    let begun = Fault(.none, "\(bench.path)/*.log", calls: faulty_sync)
    for _ in 1..<13 { _ = try await log.append([content]) }
    #expect(begun.seenCount == 0)
    _ = try await log.append([content])
    try await until("the write-back") { begun.seenCount > 0 }
    begun.end()
    let broken = Fault(.broken, "\(bench.path)/*.log", calls: faulty_sync)
    defer { broken.end() }
    await #expect(throws: LogFailure.self) { while true { _ = try await log.append([content]) } }
    #expect(broken.changedCount == 1)
  }

  @Test("goes on through the page cache where direct I/O is refused", .timeLimit(.minutes(10)))
  func refusedDirect() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder())
    let content = try batch(1, bytes: 1000)
    // The rest of a short write is not aligned.
    let short = Fault(.short, "\(bench.path)/journal-*", calls: faulty_write, isDirect: true)
    defer { short.end() }
    var count = 0
    while short.changedCount == 0, count < 5000 {
      _ = try await log.append([content])
      count += 1
    }
    #expect(short.changedCount == 1)
    for _ in 0..<3 { _ = try await log.append([content]) }
    let next = try withoutPower(bench, sizes: [logFiles(of: bench.path)[0]: (count - 1) * content.count])
    defer { next.stop() }
    let again = try await next.open(try next.folder())
    #expect(try await again.get { $0.logEndOffset } == Offset(Int64(count + 3)))
  }

  /// One sync of the whole disk confirms the group. Ahead of it goes a start for each write but the last.
  @Test("has the disk start on a large group while the rest is written", .timeLimit(.minutes(10)))
  func largeGroup() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    var opened: [TestLog] = []
    for index in Int32(0)..<16 { opened.append(try await bench.open(folder, index)) }
    let (logs, content) = (opened, try batch(1, bytes: 400_000))
    let syncs = Fault(.none, "\(bench.path)*", calls: faulty_sync)
    defer { syncs.end() }
    try await bench.on {
      for log in logs {
        try log.bound.value.append(ByteSlice(content), leaderEpoch: .zero, sync: .immediately, now: wallClock())
      }
    }
    for log in logs {
      try await until("the sync") { try await log.get { $0.syncedEndOffset } != .zero }
      #expect(try await log.read(0) == stamped(content, 0))
    }
    #expect(syncs.seenCount == 16)
  }

  @Test("is gone when its folder is released in order, and stays for the next start when the disk has failed")
  func release() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder)
    _ = try await log.append([batch()])
    #expect(try journals(of: bench).count == 1)
    try await log.close()
    folder.release()
    #expect(try journals(of: bench).isEmpty)
    let second = try bench.folder()
    let other = try await bench.open(second)
    _ = try await other.append([batch()])
    let broken = Fault(.broken, "\(bench.path)/journal-*", calls: faulty_sync)
    await #expect(throws: LogFailure.self) { _ = try await other.append([batch()]) }
    broken.end()
    #expect(broken.changedCount == 1)
    // Nothing written later may count as durable.
    await #expect(throws: LogFailure.self) { _ = try await other.append([batch()]) }
    second.release()
    #expect(try journals(of: bench).count == 1)
    let third = try await bench.open(try bench.folder())
    #expect(try await third.get { $0.logEndOffset } >= Offset(2))
  }
}
