import Bytes
import CFaultyDisk
import DiskIO
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@Suite("Many logs in one process")
struct ManyLogsTests {
  private static let logsCount: Int32 = 200
  private static let openFilesMax = 20

  @Test("hundreds of logs are written, closed, opened and read with a few dozen open files")
  func fewFiles() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var random = SystemRandom()
    let folder = try LogFolder(path: bench.path, random: &random, openFilesMax: Self.openFilesMax)
    var logs: [TestLog] = []
    for index in 0..<Self.logsCount { logs.append(try await bench.open(folder, index)) }
    for log in logs { _ = try await log.append([batch(2)]) }
    // The folder's lock and files in use are not included in the limit.
    let allowed = Self.openFilesMax + 10
    #expect(try openFilesCount(below: bench.path) > 5)
    #expect(try openFilesCount(below: bench.path) < allowed)
    for log in logs { try await log.close() }
    let wanted = (0..<Self.logsCount).map { (Workbench.partition($0), LogConfiguration()) }
    let opened = try folder.open(wanted, now: wallClock()).map { try $0.get() }
    #expect(opened.allSatisfy { $0.report.wasClean })
    #expect(try openFilesCount(below: bench.path) < allowed)
    logs = try await bench.on { opened.map { TestLog(LoopBound(PartitionLog($0, on: bench.thread), on: bench.loop)) } }
    let expected = stamped(try batch(2), 0)
    for log in logs { #expect(try await log.read(0) == expected) }
    #expect(try openFilesCount(below: bench.path) < allowed)
    for log in logs { try await log.close() }
  }

  /// Logs with one batch each that has been written but not synced. No sync has been timed yet.
  private func written(_ bench: Workbench) async throws -> [TestLog] {
    let folder = try bench.folder()
    var logs: [TestLog] = []
    for index in 0..<Self.logsCount { logs.append(try await bench.open(folder, index)) }
    for log in logs { _ = try await log.append([batch(2)], sync: .never) }
    return logs
  }

  /// Closes all logs in one tick.
  private func close(_ logs: [TestLog]) async -> [Result<Void, LogFailure>] {
    await withCheckedContinuation { continuation in
      logs[0].bound.execute { _ in
        var results: [Result<Void, LogFailure>] = []
        for log in logs {
          log.bound.value.close { result in
            results.append(result)
            if results.count == logs.count { continuation.resume(returning: results) }
          }
        }
      }
    }
  }

  @Test("hundreds of logs that have just been written to are closed with a handful of syncs")
  func closedTogether() async throws {
    let bench = try Workbench()
    let logs = try await written(bench)
    let syncs = Fault(.none, "\(bench.path)*", calls: faulty_sync)
    for result in await close(logs) { try result.get() }
    syncs.end()
    #expect(syncs.seenCount > 0 && syncs.seenCount < 10)
    let again = try bench.restarted()
    defer { again.stop() }
    let wanted = (0..<Self.logsCount).map { (Workbench.partition($0), LogConfiguration()) }
    for opened in try again.folder().open(wanted, now: wallClock()) {
      #expect(try opened.get().report.wasClean)
      #expect(try opened.get().logEndOffset == Offset(2))
    }
  }

  @Test(
    "when a sync fails while hundreds of logs are closed, each is told, and none is taken for closed", arguments: 0...2)
  func failedClose(skipped: Int) async throws {
    let bench = try Workbench()
    let logs = try await written(bench)
    let broken = Fault(.broken, bench.path, calls: faulty_sync, after: skipped)
    let results = await close(logs)
    broken.end()
    #expect(broken.changedCount == 1)
    for result in results {
      guard case .failure(let failure) = result else {
        Issue.record("a log was closed that is not known to be durable")
        continue
      }
      #expect(failure.reason == .diskFailed)
    }
    let again = try bench.restarted()
    defer { again.stop() }
    let wanted = (0..<Self.logsCount).map { (Workbench.partition($0), LogConfiguration()) }
    for opened in try again.folder().open(wanted, now: wallClock()) {
      let end = try opened.get().logEndOffset
      #expect(skipped == 0 ? end <= Offset(2) : end == Offset(2))
      #expect(try skipped == 2 || end == .zero || !opened.get().report.wasClean)
    }
  }

  /// Appends to all logs, and takes their checkpoints in one tick.
  private func checkpoint(_ logs: [TestLog]) async throws {
    for log in logs { _ = try await log.append([batch(2)], sync: .never) }
    try await logs[0].get { _ in for log in logs { log.bound.value.takeCheckpoint() } }
    for log in logs {
      try await until("the checkpoint", seconds: 60) { try await log.get { !$0.isCheckpointing } }
    }
  }

  private func inode(_ path: String) -> UInt? {
    var status = stat()
    return stat(path, &status) == 0 ? UInt(status.st_ino) : nil
  }

  @Test("frequent checkpoints alternate between two files, also when the logs are closed")
  func alternating() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (folder, configuration) = (try bench.folder(), LogConfiguration(checkpointBytes: 2560))
    var logs: [TestLog] = []
    for index in 0..<Self.logsCount { logs.append(try await bench.open(folder, index, configuration)) }
    let manifest = "\(bench.path)/\(Workbench.partition(0))/manifest"
    let first = try #require(inode(manifest))
    try await checkpoint(logs)
    #expect(inode(manifest + ".new") == first)
    // The next manifest is shorter than what it overwrites.
    #expect(truncate(manifest + ".new", 10_000) == 0)
    try await checkpoint(logs)
    #expect(inode(manifest) == first)
    #expect(try Manifest(decoding: Array(Data(contentsOf: URL(filePath: manifest)))).checkpointOffset == Offset(4))
    for result in await close(logs) { try result.get() }
    #expect(inode(manifest + ".new") == first)
  }

  /// Begins checkpoints of four logs, while the journal covers too many others for a sync of the whole disk.
  private func beginFewCheckpoints(_ bench: Workbench, under fault: () -> Fault) async throws -> ([TestLog], Fault) {
    let (folder, configuration) = (try bench.folder(), LogConfiguration(checkpointBytes: 2560))
    var opened: [TestLog] = []
    for index: Int32 in 0..<100 { opened.append(try await bench.open(folder, index, configuration)) }
    for log in opened { _ = try await log.append([batch(2)]) }
    let (logs, fault) = (Array(opened.prefix(4)), fault())
    try await bench.on { for log in logs { log.bound.value.takeCheckpoint() } }
    return (logs, fault)
  }

  private func checkpointOffsets(_ bench: Workbench, of logs: [TestLog]) async throws -> [Int64] {
    for log in logs { try await until("the checkpoint") { try await log.get { !$0.isCheckpointing } } }
    return try logs.indices.map { index in
      let bytes = try Data(contentsOf: URL(filePath: bench.file("manifest", of: Int32(index))))
      return try Manifest(decoding: Array(bytes)).checkpointOffset.rawValue
    }
  }

  @Test("a few checkpoints write all their manifests before the first is renamed")
  func abreast() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (logs, held) = try await beginFewCheckpoints(bench) { Fault(.held, "\(bench.path)/*", calls: faulty_rename) }
    defer { held.end() }
    try await until("the first renaming") { held.changedCount == 1 }
    #expect((0..<4).allSatisfy { inode(bench.file("manifest.new", of: $0)) != nil })
    held.end()
    #expect(try await checkpointOffsets(bench, of: logs) == [2, 2, 2, 2])
  }

  @Test("one of them that finds no room holds up no other", arguments: [faulty_open, faulty_write, faulty_rename])
  func abreastWithoutRoom(call: Int) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (logs, full) = try await beginFewCheckpoints(bench) {
      Fault(.full, bench.file("manifest.new", of: 1), calls: call, times: .max)
    }
    #expect(try await checkpointOffsets(bench, of: logs) == [2, 0, 2, 2])
    #expect(try full.changedCount > 0 && openFilesCount(below: bench.file("manifest", of: 1)) == 0)
  }

  /// The folder of a killed process that was using all logs, each with two records on the disk.
  private func killed() async throws -> Workbench {
    let bench = try Workbench()
    let folder = try bench.folder()
    for index in 0..<Self.logsCount {
      let log = try await bench.open(folder, index)
      _ = try await log.append([batch(2)])
    }
    folder.release()
    return try bench.restarted()
  }

  @Test("hundreds of logs of a killed process are opened with a handful of syncs")
  func openedTogether() async throws {
    let bench = try await killed()
    defer { bench.stop() }
    let folder = try bench.folder()
    let wanted = (0..<Self.logsCount).map { (Workbench.partition($0), LogConfiguration()) }
    let syncs = Fault(.none, "\(bench.path)*", calls: faulty_sync)
    let opened = folder.open(wanted, now: wallClock())
    syncs.end()
    #expect(syncs.seenCount > 0 && syncs.seenCount < 10)
    for log in opened {
      #expect(try !log.get().report.wasClean)
      #expect(try log.get().logEndOffset == Offset(2))
    }
  }

  @Test("closed logs are synced at a start only if their process has not ended in order", arguments: [true, false])
  func openedAfterClosing(hasEnded: Bool) async throws {
    let bench = try Workbench()
    let folder = try bench.folder()
    try folder.begin(UUID128(high: 1, low: 1))
    try await bench.open(folder, 0).close()
    if hasEnded { try folder.closedAll() }
    folder.release()
    let again = try bench.restarted()
    defer { again.stop() }
    let reopened = try again.folder()
    let syncs = Fault(.none, "\(again.path)*", calls: faulty_sync)
    let opened = reopened.open([(Workbench.partition(0), LogConfiguration())], now: wallClock())
    syncs.end()
    #expect(try opened[0].get().report.wasClean && (syncs.seenCount == 0) == hasEnded)
  }

  @Test("the first writes to hundreds of logs after a start share their syncs")
  func firstWrites() async throws {
    let bench = try await killed()
    defer { bench.stop() }
    let wanted = (0..<Self.logsCount).map { (Workbench.partition($0), LogConfiguration()) }
    let opened = try bench.folder().open(wanted, now: wallClock()).map { try $0.get() }
    let content = ByteSlice(try batch(2))
    let syncs = Fault(.none, "\(bench.path)*", calls: faulty_sync)
    let logs = try await bench.on {
      try opened.map { opened in
        let log = PartitionLog(opened, on: bench.thread)
        try log.append(content, leaderEpoch: LeaderEpoch(0), sync: .immediately, now: wallClock())
        return TestLog(LoopBound(log, on: bench.loop))
      }
    }
    try await until("an outcome for every write", seconds: 60) { try await logs[0].get { $0.waitingBytes == 0 } }
    syncs.end()
    #expect(syncs.seenCount > 0 && syncs.seenCount < 20)
    for log in logs { #expect(try await log.get { $0.syncedEndOffset } == Offset(4)) }
  }

  @Test("when the sync of the whole disk fails at a start, each log is made durable for itself")
  func openedApart() async throws {
    let bench = try await killed()
    defer { bench.stop() }
    let folder = try bench.folder()
    let wanted = (0..<Self.logsCount).map { (Workbench.partition($0), LogConfiguration()) }
    let broken = Fault(.broken, bench.path, calls: faulty_sync)
    let syncs = Fault(.none, "\(bench.path)/*", calls: faulty_sync)
    let opened = folder.open(wanted, now: wallClock())
    broken.end()
    syncs.end()
    #expect(broken.changedCount == 1 && syncs.seenCount >= Int(Self.logsCount))
    for log in opened { #expect(try log.get().logEndOffset == Offset(2)) }
  }
}
