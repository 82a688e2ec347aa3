import Bytes
import CFaultyDisk
import DiskIO
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@Suite("Writes that are scattered over many logs, and synced by another thread", .timeLimit(.minutes(10)))
struct SyncThreadTests {
  private let bench: Workbench
  private let folder: LogFolder
  private let content: [UInt8]
  /// Two sets of logs. A batch for each log of one set is too much for the journal.
  private var (first, second): ([TestLog], [TestLog]) = ([], [])

  init() async throws {
    bench = try Workbench()
    folder = try bench.folder()
    content = try batch(bytes: 40_000)
    for index in Int32(0)..<64 {
      first.append(try await bench.open(folder, index))
      second.append(try await bench.open(folder, 64 + index))
    }
    // The first batch of a log has syncs of its own.
    for log in first + second { _ = try await log.append([content]) }
  }

  /// Appends a batch to each of `logs` in one tick.
  private func append(to logs: [TestLog]) async throws {
    try await bench.on {
      for log in logs.map(\.bound.value) {
        log.reportsWrites = true
        try log.append(ByteSlice(content), leaderEpoch: .zero, sync: .immediately, now: wallClock())
      }
    }
  }

  /// The distinct values of `fact` among `logs`.
  private func all<Fact: Hashable & Sendable>(
    _ logs: [TestLog], _ fact: @escaping @Sendable (PartitionLog) -> Fact
  ) async throws -> Set<Fact> {
    try await bench.on { Set(logs.map { fact($0.bound.value) }) }
  }

  private func untilNothingWaits() async throws {
    try await until("an outcome for every write") { try await first[0].get { $0.waitingBytes == 0 } }
  }

  /// Leaves the first logs with a batch whose sync hangs.
  private func holdSync() async throws -> Fault {
    let held = Fault(.held, bench.path, times: .max)
    try await append(to: first)
    try await until("a sync that hangs") { held.changedCount == 1 }
    return held
  }

  @Test("other logs are written during a sync, and count as synced only after their own")
  func overlapping() async throws {
    defer { bench.stop() }
    let held = try await holdSync()
    try await append(to: second)
    try await until("the next writes") { try await all(first + second) { $0.writtenEndOffset } == [Offset(2)] }
    #expect(try await all(first + second) { $0.syncedEndOffset } == [Offset(1)])
    held.end()
    try await untilNothingWaits()
    #expect(try await all(first + second) { $0.syncedEndOffset } == [Offset(2)])
  }

  @Test("the disk is started on each file once, without waiting for the sync")
  func started() async throws {
    defer { bench.stop() }
    let starts = Fault(.none, "\(bench.path)/*.log", calls: faulty_sync)
    let held = try await holdSync()
    defer { held.end() }
    try await until("the writes") { try await all(first) { $0.writtenEndOffset } == [Offset(2)] }
    #expect(starts.seenCount == first.count && held.changedCount == 1)
  }

  @Test("a small write to another log does not wait for the sync")
  func smallWrite() async throws {
    defer { bench.stop() }
    let held = try await holdSync()
    defer { held.end() }
    _ = try await second[0].append([batch()])
  }

  @Test("logs whose sync is under way get their next batches afterwards, in order")
  func sameLogs() async throws {
    defer { bench.stop() }
    let held = try await holdSync()
    for _ in 0..<3 { try await append(to: first) }
    try await until("the first writes") { try await all(first) { $0.writtenEndOffset } == [Offset(2)] }
    held.end()
    try await untilNothingWaits()
    #expect(try await all(first) { $0.syncedEndOffset } == [Offset(5)])
    let expected = (0..<5).flatMap { stamped(content, $0) }
    for log in first { #expect(try await log.read(0) == expected) }
  }

  @Test("they do not hold up other logs that are written in the same tick")
  func mixedLogs() async throws {
    defer { bench.stop() }
    let held = try await holdSync()
    defer { held.end() }
    try await until("the first writes") { try await all(first) { $0.writtenEndOffset } == [Offset(2)] }
    try await append(to: first + second)
    try await until("the others' writes") { try await all(second) { $0.writtenEndOffset } == [Offset(2)] }
    held.end()
    try await untilNothingWaits()
    #expect(try await all(first) { $0.syncedEndOffset } == [Offset(3)])
  }

  @Test("a sync that hangs is noticed, although the writing thread has nothing to do")
  func hanging() async throws {
    defer { bench.stop() }
    let held = try await holdSync()
    try await until("the writes") { try await all(first) { $0.writtenEndOffset } == [Offset(2)] }
    for looks in 1...3 { #expect(folder.checkForStuckWrite() == looks) }
    held.end()
    try await untilNothingWaits()
    #expect(folder.checkForStuckWrite() == 0)
  }

  @Test("when the sync fails, the logs fail and confirm nothing")
  func failing() async throws {
    defer { bench.stop() }
    let broken = Fault(.broken, bench.path, calls: faulty_sync)
    try await append(to: first)
    try await untilNothingWaits()
    #expect(broken.changedCount == 1)
    #expect(try await all(first) { $0.syncedEndOffset } == [Offset(1)])
    #expect(try await all(first) { $0.state.isUsable } == [false])
  }

  @Test("a log that finds the disk full gives up its batch, and the others are synced")
  func fullDisk() async throws {
    defer { bench.stop() }
    let full = Fault(.full, bench.file("*.log", of: 0), calls: faulty_write)
    try await append(to: first)
    try await untilNothingWaits()
    #expect(full.changedCount == 1)
    #expect(try await all(Array(first.dropFirst())) { $0.syncedEndOffset } == [Offset(2)])
    #expect(try await first[0].append([content]).map(\.baseOffset) == [Offset(1)])
  }
}
