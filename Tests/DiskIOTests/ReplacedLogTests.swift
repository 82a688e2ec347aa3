import Bytes
import CFaultyDisk
import Foundation
import Model
import RecordBatch
import Runtime
import SegmentedLog
import Testing

@testable import DiskIO

/// A log may have been replaced by the time a read of it completes: a damaged replica is set aside and started over in
/// the same place, or segments are removed.
@Suite("Logs that others take the place of")
struct ReplacedLogTests {
  private static let configuration = LogConfiguration(segmentBytesMax: 2000, indexIntervalBytes: 300)

  /// A log that has been set aside, and its replacement with other batches.
  private func replaced(
    on bench: Workbench, _ body: (TestLog) async throws -> Void
  ) async throws -> (old: TestLog, new: TestLog) {
    let folder = try bench.folder()
    _ = try await bench.open(folder, 0, Self.configuration).append((0..<40).map { _ in try batch(2, bytes: 50) })
    let old = try await bench.open(folder, 0, Self.configuration)
    try await body(old)
    try await old.close()
    try folder.quarantine(Workbench.partition(0))
    let new = try await bench.open(folder, 0, Self.configuration)
    _ = try await new.append((0..<60).map { _ in try batch(3, bytes: 70) })
    return (old, new)
  }

  private func perform(_ check: SegmentCheck, of log: TestLog) async throws -> SegmentCheck.Outcome {
    try await log.answers { log, completion in log.perform(check, completion: completion) }
  }

  @Test("a full disk's reserve is lent for setting a log aside, and taken back")
  func setAsideOnFullDisk() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (folder, place) = (try bench.folder(), Workbench.partition(0))
    try await bench.open(folder, 0, Self.configuration).close()
    let fault = Fault(.full, folder.path + "/*", calls: faulty_rename)
    try folder.quarantine(place)
    #expect(try folder.damagedCopies() == [place] && fault.changedCount == 1 && folder.hasReserve)
  }

  @Test("a batch is salvaged from the first damaged copy although its replacements were damaged before they had it")
  func damagedAgain() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (folder, place) = (try bench.folder(), Workbench.partition(0))
    for count in [40, 20, 10, 5] {
      let log = try await bench.open(folder, 0, Self.configuration)
      _ = try await log.append((0..<count).map { _ in try batch(bytes: 50) })
      try await log.close()
      try folder.quarantine(place)
    }
    let log = try await bench.open(folder, 0, Self.configuration)
    func isSalvaged(_ offset: Int64) async throws -> Bool {
      try await log.answers { log, completion in
        log.salvage(batchAt: Offset(offset), writtenIn: .zero) { completion(.success($0 != nil)) }
      }
    }
    #expect(try await isSalvaged(39))
    #expect(try folder.damagedCopies() == [place])
    try folder.deleteDamagedCopies(of: place)
    #expect(try await !isSalvaged(0))
    #expect(try folder.damagedCopies().isEmpty)
  }

  @Test("a replica that was put aside and begun anew between two pieces of a pass is read from its start, and is sound")
  func scrubbing() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var place: SegmentCheck.CheckedPlace?
    var suspect: SegmentCheck?
    let (_, new) = try await replaced(on: bench) { log in
      for _ in 0..<5 {
        suspect = try await log.get { [place] in $0.check(after: place, bytesMax: 500) }
        place = try await perform(try #require(suspect), of: log).reached
      }
    }
    let known = try #require(suspect)
    #expect(place?.position.position != 0)
    await #expect(throws: LogFailure.closed) { try await perform(known, of: new) }
    var starts: [LogPosition] = []
    while let check = try await new.get({ [place, suspect] log in
      log.check(after: place, suspect: suspect, bytesMax: 500)
    }) {
      starts.append(check.start.position)
      place = try await perform(check, of: new).reached
    }
    #expect(starts.first == LogPosition(offset: .zero, segment: SegmentID(.zero), position: 0))
    #expect(place?.position.offset == Offset(180))
  }

  @Test("a read that comes too late for its log says that this is closed, not that a disk or another log is bad")
  func lateReads() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var searches: [BatchLookup] = []
    let (old, new) = try await replaced(on: bench) { log in
      for offset in stride(from: Int64(1), to: 80, by: 7) {
        let answer = try await log.get { log in
          try log.read(from: Offset(offset), bytesMax: 1, below: log.writtenEndOffset)
        }
        guard case .lookUp(let search) = answer else { continue }
        searches.append(search)
      }
    }
    #expect(searches.count > 5)
    var closedCount = 0
    for search in searches {
      // Files that are still open keep their content.
      do { _ = try await old.answers { log, completion in log.look(up: search, completion: completion) } } catch {
        #expect(error as? LogFailure == .closed)
        closedCount += 1
      }
    }
    #expect(closedCount > 0)
    #expect(try await new.read(0).isEmpty == false)
  }

  @Test(
    "what the metadata has not placed here is put aside, gets another chance with each start, and goes after a week")
  func unknown() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let place = Workbench.partition(0)
    let aside = "\(bench.path)/\(place).unknown"
    var folder = try bench.folder()
    let log = try await bench.open(folder)
    _ = try await log.append([try batch(2)])
    try await log.close()
    // The time of the last write does not matter.
    try FileManager.default.setAttributes(
      [.modificationDate: Date(timeIntervalSince1970: 0)], ofItemAtPath: "\(bench.path)/\(place)")
    try folder.setAsideUnknown(place)
    try folder.removeExpiredSetAside()
    #expect(try folder.partitions() == [])
    let eightDaysAgo = Date(timeIntervalSinceNow: -8 * 24 * 3600)
    try FileManager.default.setAttributes([.modificationDate: eightDaysAgo], ofItemAtPath: aside)
    folder.release()
    folder = try bench.folder()
    #expect(try folder.partitions() == [place])
    try folder.setAsideUnknown(place)
    #expect(FileManager.default.fileExists(atPath: aside))
    try folder.removeExpiredSetAside()
    #expect(!FileManager.default.fileExists(atPath: aside))
  }

  @Test("a damaged replica that was put aside goes after a week, however old it was")
  func damaged() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let place = Workbench.partition(0)
    let aside = "\(bench.path)/\(place).damaged"
    let folder = try bench.folder()
    _ = try await bench.open(folder)
    try FileManager.default.setAttributes(
      [.modificationDate: Date(timeIntervalSince1970: 0)], ofItemAtPath: "\(bench.path)/\(place)")
    try folder.quarantine(place)
    try folder.removeExpiredSetAside()
    #expect(FileManager.default.fileExists(atPath: aside))
    let eightDaysAgo = Date(timeIntervalSinceNow: -8 * 24 * 3600)
    try FileManager.default.setAttributes([.modificationDate: eightDaysAgo], ofItemAtPath: aside)
    try folder.removeExpiredSetAside()
    #expect(!FileManager.default.fileExists(atPath: aside))
  }

  @Test("a folder remembers who has used it last, in one sector")
  func use() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var folder = try bench.folder()
    #expect(folder.use.processes.isEmpty && folder.use.epoch == -1)
    let processes = (1...40).map { UUID128(high: 0, low: $0) }
    try folder.confirm(processes[0], epoch: 7)
    for process in processes.dropFirst() { try folder.begin(process) }
    folder.release()
    folder = try bench.folder()
    #expect(folder.use.epoch == 7)
    #expect(folder.use.processes == [processes[0]] + processes.suffix(26))
    #expect(folder.isLeftOpen)
    try folder.closedAll()
    #expect(!folder.isLeftOpen && folder.use.processes.first == processes[0])
    try folder.begin(processes[1])
    #expect(folder.isLeftOpen, "it serves even if `confirm` fails")
    #expect(
      try Data(contentsOf: URL(fileURLWithPath: "\(bench.path)/used-by")).count / 2 <= 512, "a copy fits a sector")
  }

  @Test("a folder knows who used it last despite a flipped bit, and counts as left open if it cannot tell")
  func rottenUse() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    try folder.confirm(UUID128(high: 0, low: 1), epoch: 7)
    try folder.closedAll()
    folder.release()
    let file = URL(fileURLWithPath: "\(bench.path)/used-by")
    var bytes = try Data(contentsOf: file)
    bytes[100] ^= 1
    try bytes.write(to: file)
    let again = try bench.folder()
    #expect(again.use.epoch == 7 && !again.isLeftOpen)
    again.release()
    bytes[bytes.count / 2 + 100] ^= 1
    try bytes.write(to: file)
    #expect(try bench.folder().isLeftOpen)
  }

  @Test(
    "a folder knows again who used it last after a file that was too long has been written anew",
    arguments: [4096, 4097])
  func overlongUse(size: Int) throws {
    let bench = try Workbench()
    defer { bench.stop() }
    try bench.folder().release()
    try Data(count: size).write(to: URL(fileURLWithPath: "\(bench.path)/used-by"))
    let folder = try bench.folder()
    #expect(folder.isLeftOpen)
    try folder.confirm(UUID128(high: 0, low: 1), epoch: 7)
    try folder.closedAll()
    folder.release()
    let again = try bench.folder()
    #expect(again.use.epoch == 7 && !again.isLeftOpen)
  }

  @Test("a folder with replicas counts as left open if nothing says who used it last")
  func missingUse() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    #expect(!folder.isLeftOpen)
    try await bench.open(folder).close()
    folder.release()
    #expect(try bench.folder().isLeftOpen)
  }

  @Test("a log that waits for room is closed only when nothing of it is under way to its files any more")
  func stalled() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(try bench.folder(), 0, Self.configuration)
    _ = try await log.append((0..<40).map { _ in try batch(2, bytes: 50) })
    let full = Fault(.full, "\(bench.path)*/manifest*", times: .max)
    _ = try await log.answers { log, completion in log.truncate(to: Offset(10), completion: completion) }
    try await until("the failure", seconds: 30) { try await log.get { $0.state != .open } }
    #expect(try await log.get { if case .stalled = $0.state { true } else { false } })
    full.end()
    let held = Fault(.held, "\(bench.path)*", times: .max)
    try await log.get { $0.mend() }
    try await until("a call that hangs", seconds: 30) { held.changedCount > 0 }
    let order = WorkQueue<String>()
    try await log.get { log in log.close { _ in _ = order.append(["the log was closed"]) } }
    _ = order.append(["the disk went on"])
    held.end()
    var seen: [String] = []
    while seen.count < 2 { seen += try #require(order.takeAll()) }
    #expect(seen == ["the disk went on", "the log was closed"])
    #expect(try await log.get { $0.state } == .closed)
  }

  @Test("a full disk that cannot even truncate is tried with pauses, and has room only when it takes writes")
  func stubbornlyFull() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder)
    let began = ContinuousClock.now
    let writes = Fault(.full, "\(bench.path)/*", calls: faulty_write, times: .max)
    let cuts = Fault(.full, "\(bench.path)/*", calls: faulty_truncate, times: .max)
    await #expect(throws: LogFailure.self) { _ = try await log.append([batch()]) }
    try await until("20 failed cuts", seconds: 30) { cuts.changedCount >= 20 }
    #expect(cuts.changedCount >= 20 && began.duration(to: .now) > .milliseconds(4) * cuts.changedCount)
    #expect { try folder.probeRoom() } throws: { ($0 as? LogFailure)?.reason == .diskFull }
    writes.end()
    cuts.end()
    try folder.probeRoom()
  }

  @Test("an open file is not kept if one was forgotten while it was opened: it may be the one that is gone")
  func files() throws {
    let cache = FileCache(on: FileSystem(of: "/nowhere"), filesMax: 10)
    let key = FileCache.Key(log: cache.nextLog(), file: .records(SegmentID(.zero)))
    func insert(since removals: UInt64?) -> Bool {
      cache.insert(FileReference(descriptor: -1) { _ in }, key, since: removals)
      return cache.file(key) != nil
    }
    let before = cache.removals
    cache.remove(key.file, of: key.log)
    #expect(!insert(since: before))
    #expect(insert(since: cache.removals))
    cache.remove(key.file, of: key.log)
    #expect(insert(since: nil))
  }

  @Test("the files of a log that has been deleted are closed, so that the disk has their room again")
  func deletedFiles() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder, 0, Self.configuration)
    for _ in 0..<40 { _ = try await log.append([try batch(2, bytes: 50)]) }
    _ = try await log.read(0)
    #expect(try openFilesCount(below: bench.path + "/") > 0)
    try await log.close()
    try folder.delete(Workbench.partition(0))
    #expect(try openFilesCount(below: "\(bench.path)/\(Workbench.partition(0))") == 0)
  }

  @Test("a log whose write a full disk has refused closes its files when it rests")
  func refusedWrite() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    _ = try await log.append([batch()])
    let full = Fault(.full, "\(bench.path)/*.log", calls: faulty_write)
    await #expect(throws: LogFailure.self) { try await log.append([batch()]) }
    full.end()
    try await until("no open files") {
      _ = try await log.get { $0.rest() }
      return try openFilesCount(below: "\(bench.path)/\(Workbench.partition(0))") == 0
    }
  }

  @Test("a log that is abandoned syncs nothing, answers those who wait, and keeps no file open")
  func abandoned() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    _ = try await log.append([batch()], sync: .never)
    let syncs = Fault(.none, "\(bench.path)*", calls: faulty_sync)
    let isRefused: Bool = try await log.answers { log, completion in
      var isRefused = false
      _ = try? log.append(ByteSlice(try batch()), leaderEpoch: .zero, sync: .soon, now: wallClock()) {
        if case .failure(.closed) = $0 { isRefused = true }
      }
      log.abandon { completion(.success(isRefused)) }
    }
    #expect(isRefused && syncs.seenCount == 0)
    #expect(try openFilesCount(below: "\(bench.path)/\(Workbench.partition(0))") == 0)
  }

  @Test("a log that cannot be opened or created keeps no file open")
  func notOpened() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let full = Fault(.full, "\(bench.path)/*/manifest*", calls: faulty_write, times: .max)
    for _ in 0..<2 {
      let result = folder.open(mostlyNew: [(Workbench.partition(0), LogConfiguration())], now: wallClock())[0]
      #expect(throws: LogFailure.self) { try result.get() }
      #expect(try openFilesCount(below: "\(bench.path)/\(Workbench.partition(0))") == 0)
    }
    full.end()
  }

  @Test("what a full disk has kept a closed log from removing is not looked for where it lay")
  func lateRemoval() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder, 0, Self.configuration)
    let other = try await bench.open(folder, 1, Self.configuration)
    _ = try await log.append((0..<40).map { _ in try batch(2, bytes: 50) })
    let full = Fault(.full, "\(bench.path)/*/manifest*", calls: faulty_write, times: .max)
    await #expect(throws: LogFailure.self) {
      let _: Void = try await log.answers { log, completion in
        log.deleteRecords(before: Offset(60), completion: completion)
      }
    }
    full.end()
    let _: Void = try await log.answers { log, completion in
      log.close { result in
        completion(
          result.flatMap { _ in
            Result { () throws(LogFailure) in try folder.delete(Workbench.partition(0)) }
          })
      }
    }
    _ = try await other.append([try batch()])
    #expect(try await other.get { $0.state } == .open)
  }
}

/// Forwards the failures that a log reports.
private final class Owner: PartitionLogOwner, Sendable {
  let failures: WorkQueue<LogFailure>

  init(failures: WorkQueue<LogFailure>) { self.failures = failures }

  func logProgressed(_ failure: LogFailure?) { if let failure { _ = failures.append([failure]) } }

  func compactionFailed(_ failure: LogFailure) { _ = failures.append([failure]) }

  var tombstonesEnd: Offset? { nil }

  var mayRemoveRecords: Bool { true }
}
