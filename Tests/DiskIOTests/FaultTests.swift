import CFaultyDisk
import DiskIO
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@Suite("A log whose disk fails")
struct FaultTests {
  /// Runs a log with an injected fault, and checks what a later process finds. Returns the number of calls that the
  /// fault could have affected.
  private func live(
    _ kind: Fault.Kind, after skipped: Int, isDirect: Bool = false, places: inout Set<String>
  ) async throws -> Int {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let log = try await bench.open(folder, 0, Story.configuration)
    let story = Story(log)
    await story.append([100])
    let fault = Fault(kind, "\(bench.path)*", after: skipped, isDirect: isDirect)
    try await story.run()
    await story.close()
    fault.end()
    let comment: Comment =
      "\(kind), call \(skipped), \(fault.place ?? "nothing"): \(story.failures) \(String(describing: story.closeFailure))"
    if let place = fault.place {
      places.insert(place)
      check(kind, place, fault.file, story, try await log.get { $0.state }, comment)
    } else {
      #expect(story.failures.isEmpty && story.readFailures.isEmpty && story.closeFailure == nil, comment)
    }
    folder.release()
    let next = try bench.restarted()
    defer { next.stop() }
    let again = try await next.open(try next.folder(), 0, Story.configuration)
    try await story.checkKept(again)
    let after = Story(again)
    await after.append([10, 20])
    #expect(after.failures.isEmpty && after.acknowledged.count == 2, comment)
    try await again.close()
    return fault.seenCount
  }

  /// Checks the errors that callers received.
  private func check(
    _ kind: Fault.Kind, _ place: String, _ file: String, _ story: Story, _ state: SegmentedLog.State, _ comment: Comment
  ) {
    let refused = story.failures + story.readFailures + [story.closeFailure].compactMap { $0 }
    let isSync = place.hasPrefix("sync")
    switch kind {
    case .short, .interrupted:
      #expect(refused.isEmpty, comment)
    case .tooManyFiles, .full:
      for failure in refused {
        // After a failed sync, the disk's content is unknown, whatever the reason.
        let reason = isSync ? ErrorReason.diskFailed : kind == .full ? .diskFull : .resourceExhausted
        #expect(failure.reason == reason && failure.isTransient == !isSync, comment)
      }
      if !isSync { #expect(state == .closed, comment) }
    case .broken, .torn:
      // A failed lookup has changed nothing.
      let isOfReads = !story.readFailures.isEmpty || place.hasPrefix("read")
      if case .failed(let failure) = state {
        // The log is fenced permanently, and every caller gets the reason.
        #expect(refused.allSatisfy { $0 == failure } && !refused.isEmpty, comment)
      } else {
        // A log can do without a journal, whose files are looked at first.
        #expect(state == .closed && (isOfReads || place == "look names" || story.closeFailure != nil), comment)
      }
      for failure in refused {
        #expect(failure.reason == .diskFailed && !failure.isTransient, comment)
        #expect(failure.description.contains("Input/output error"), comment)
        #expect(
          failure.description.contains(isOfReads ? "segment" : file) || failure.description.contains(file), comment)
      }
    case .held, .none: break
    }
  }

  @Test(
    "a write past the page cache that fails is a write that fails", .timeLimit(.minutes(10)),
    arguments: [Fault.Kind.broken, .torn, .full, .short, .interrupted])
  func directIO(kind: Fault.Kind) async throws {
    var places: Set<String> = []
    var number = 0
    while case let seen = try await live(kind, after: number, isDirect: true, places: &places), seen > number {
      number += 1
    }
    #expect(places.contains("write .log") && places.isSubset(of: ["open .log", "write .log"]), "\(places)")
  }

  @Test(
    "whichever system call fails: what was acknowledged is kept, the rest is refused in words, and the log is fenced",
    .timeLimit(.minutes(10)), arguments: [Fault.Kind.broken, .torn, .full, .short, .interrupted, .tooManyFiles])
  func everyCall(kind: Fault.Kind) async throws {
    let expected: Set<String> =
      switch kind {
      case .broken:
        [
          "open .log", "open .index", "write .log", "sync .log", "write .index", "sync .index", "write .timeindex",
          "write .new", "sync .new", "rename .new", "sync names", "truncate .log", "remove .log", "read .log",
          "open epochs", "write epochs", "sync epochs",
        ]
      case .full: ["open .log", "write .log", "sync .log", "write .index", "write .new", "sync .new", "rename .new"]
      case .torn, .interrupted, .short: ["write .log", "write .index", "write .new", "write epochs"]
      case .tooManyFiles: ["open .log"]
      case .held, .none: []
      }
    try await Fault.everywhere(expected) { try await live(kind, after: $0, places: &$1) }
  }

  @Test(
    "a sync of the whole disk that fails, or finds it read-only, is told to every log that waits for it",
    .timeLimit(.minutes(10)), arguments: [faulty_sync, faulty_status])
  func wholeDisk(call: Int) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    var logs: [TestLog] = []
    for index in Int32(0)..<8 { logs.append(try await bench.open(folder, index)) }
    // While one sync is blocked, the others are grouped.
    let held = Fault(.held, "\(bench.path)*")
    let broken = Fault(.broken, bench.path, calls: call)
    // Too large for the journal.
    let content = try batch(1, bytes: 70_000)
    let outcomes = try await withThrowingTaskGroup(of: TestLog.Outcome?.self) { [logs] group in
      group.addTask { await logs[0].appendEach([content], sync: .immediately).first }
      try await until("a call that hangs") { held.changedCount > 0 }
      for log in logs.dropFirst() { group.addTask { await log.appendEach([content], sync: .immediately).first } }
      try await until("all writes") { try await logs[0].get { $0.waitingBytes } >= 8 * content.count }
      held.end()
      return try await group.reduce(into: []) { $0.append($1) }
    }
    broken.end()
    #expect(broken.place == (call == faulty_sync ? "sync names" : "status names"))
    let failures = outcomes.compactMap { outcome in
      if case .failure(let failure)? = outcome?.result { failure } else { nil }
    }
    #expect(outcomes.count == 8 && failures.count == 7 && failures.allSatisfy { $0.reason == .diskFailed })
    for log in logs.dropFirst() {
      #expect(try await log.get { $0.syncedEndOffset } == Offset(0))
      #expect(try await log.get { $0.state.isUsable } == false)
    }
    #expect(try await logs[0].get { $0.syncedEndOffset } == Offset(1))
  }
}
