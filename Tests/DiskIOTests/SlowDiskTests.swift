import Bytes
import CFaultyDisk
import DiskIO
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@Suite("A disk that takes its time")
struct SlowDiskTests {
  @Test(
    "while a sync hangs, the loop goes on, other folders write and read, and what waits is bounded",
    .timeLimit(.minutes(10)))
  func hangingSync() async throws {
    let (slow, other) = (try Workbench(), try Workbench())
    defer {
      slow.stop()
      other.stop()
    }
    let thread = DiskThreads(loop: slow.loop, waitingBytesMax: 100_000)
    defer { thread.stop() }
    let (late, quick) = (
      try await slow.open(slow.folder(), on: thread), try await slow.open(other.folder(), on: thread)
    )
    _ = try await late.append([batch()])
    let held = Fault(.held, "\(slow.path)*", times: .max)
    let waiting = Task { await late.appendEach([try batch(2)], sync: .immediately) }
    try await until("a sync that hangs") { held.changedCount == 1 }

    // The same loop with another disk.
    for round in Int64(0)..<20 {
      _ = try await quick.append([batch()])
      #expect(try await quick.read(round).count == batch().count)
    }
    #expect(try await quick.get { $0.syncedEndOffset } == Offset(20))

    // Data already on the slow disk can be read; nothing more is guaranteed.
    #expect(try await late.read(0, below: 1).count == batch().count)
    #expect(try await late.get { $0.syncedEndOffset } == Offset(1))

    // Writes are accepted until too much is waiting, and then refused. Other logs are not affected.
    let large = ByteSlice(try batch(1, bytes: 9000))
    func fill(withCopies isCopy: Bool) async throws -> (Int, LogFailure?) {
      try await late.get { log in
        for count in 0..<1000 {
          do throws(LogFailure) {
            try log.append(large, leaderEpoch: .zero, sync: .immediately, now: wallClock(), isCopy: isCopy)
          } catch { return (count, error) }
        }
        return (1000, nil)
      }
    }
    let (taken, failure) = try await fill(withCopies: false)
    let (copied, _) = try await fill(withCopies: true)
    #expect((10...13).contains(copied), "producers leave room for what leaders send")
    #expect((10...13).contains(taken))
    let refusal = try #require(failure)
    #expect(refusal.reason == .resourceExhausted && refusal.description.contains("the disk is behind"))
    _ = try await quick.append([batch()])

    held.end()
    let outcomes = try await waiting.value
    #expect(outcomes.allSatisfy { if case .success = $0.result { true } else { false } })
    try await until("everything on the disk") {
      try await late.get { $0.syncedEndOffset == Offset(Int64(3 + taken + copied)) && $0.waitingBytes == 0 }
    }
    _ = try await late.append([batch()])
    try await late.close()
    try await quick.close()
  }

  @Test("while a search on one disk hangs, searches on another are answered", .timeLimit(.minutes(10)))
  func hangingRead() async throws {
    let (slow, other) = (try Workbench(), try Workbench())
    defer {
      slow.stop()
      other.stop()
    }
    func newest(_ log: TestLog) async throws -> TimestampedOffset? {
      try await log.answers { log, completion in log.newest(below: log.writtenEndOffset, completion: completion) }
    }
    let (late, quick) = (try await slow.open(slow.folder()), try await slow.open(other.folder()))
    for log in [late, quick] { _ = try await log.append([batch()]) }
    let held = Fault(.held, "\(slow.path)*", calls: faulty_read, times: .max)
    let waiting = Task { try await newest(late) }
    try await until("a read that hangs") { held.changedCount == 1 }
    #expect(try await newest(quick)?.offset == Offset(0))
    _ = try await late.append([batch()])
    held.end()
    #expect(try await waiting.value?.offset == Offset(0))
    try await late.close()
    try await quick.close()
  }

  @Test("a read overtakes searches by time, and those that are given up are dropped", .timeLimit(.minutes(10)))
  func manySearches() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    _ = try await log.append([batch()])
    let held = Fault(.held, "\(bench.path)*", calls: faulty_read, times: .max)
    let (givenUp, count) = (Latch(), 10_000)
    let waiting = Task {
      try await log.answers { log, completion in
        var found: [Bool] = []
        for _ in 0..<count {
          log.newest(below: log.writtenEndOffset, unless: givenUp) { result in
            found.append((try? result.get()) != nil)
            if found.count == count { completion(.success(found.count { $0 })) }
          }
        }
        log.read(from: .zero, bytesMax: 1, below: log.writtenEndOffset, check: .lookUp) { _ in givenUp.set() }
      }
    }
    try await until("a read that hangs") { held.changedCount == 1 }
    _ = try await log.get { $0.writtenEndOffset }
    held.end()
    // The second search is begun when the first one ends, which is before the read does.
    #expect(try await waiting.value == 2)
    try await log.close()
  }

  @Test("a truncation waits for index entries on their way, instead of taking the index for faulty")
  func truncationBehindIndexEntries() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder, 0, LogConfiguration(indexIntervalBytes: 100))
    let other = try await bench.open(folder, 1)
    _ = try await log.append((0..<40).map { try batch(bytes: 100, timestamp: $0) })
    let held = Fault(.held, "\(bench.path)*", times: .max)
    let waiting = Task { await other.appendEach([try batch()], sync: .immediately) }
    try await until("a sync that hangs") { held.changedCount == 1 }
    try await log.get { log in
      log.shedIndexEntries()
      log.truncate(to: Offset(30)) { _ in }
    }
    // The reading thread works in order.
    _ = try await log.answers { $0.checkManifest(completion: $1) }
    held.end()
    _ = try await waiting.value
    try await until("the truncation") { try await log.get { $0.logEndOffset } == Offset(30) }
    try await log.close()
    #expect(FileManager.default.contents(atPath: bench.file("00000000000000000000.index"))?.count == 29 * 8)
  }
}
