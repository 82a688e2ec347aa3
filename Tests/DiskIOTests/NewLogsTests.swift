import DiskIO
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@Suite("Many new logs at once")
struct NewLogsTests {
  private static let count = 5
  /// The index of an existing log among new ones.
  private static let old: Int32 = 2

  private func openAll(_ folder: LogFolder) -> [Result<OpenedLog, LogFailure>] {
    folder.open(
      mostlyNew: (0..<Int32(Self.count)).map { (Workbench.partition($0), LogConfiguration()) }, now: wallClock())
  }

  @Test("they are made beside one that has records, and stay")
  func makes() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var folder: LogFolder? = try bench.folder()
    let log = try await bench.open(try #require(folder), Self.old)
    _ = try await log.append([try batch(3)])
    try await log.close()
    let opened = openAll(try #require(folder))
    folder?.release()
    folder = nil
    #expect(try opened.map { try $0.get().partition } == (0..<Int32(Self.count)).map(Workbench.partition))
    #expect(try opened.map { try $0.get().logEndOffset.rawValue } == [0, 0, 3, 0, 0])
    let later = try bench.folder()
    let again = openAll(later)
    #expect(try again.map { try $0.get().logEndOffset.rawValue } == [0, 0, 3, 0, 0])
    #expect(try again.allSatisfy { try $0.get().report.wasClean })
    later.release()
  }

  @Test("a copy that was put aside never stands in for the log that replaced it, and deletions are remembered")
  func superseded() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (replaced, deleted) = (Workbench.partition(0), Workbench.partition(1))
    var folder = try bench.folder()
    _ = openAll(folder)
    try folder.setAsideUnknown(replaced)
    _ = openAll(folder)
    try folder.delete(deleted)
    #expect(folder.hasUnnotedRemovals)
    try folder.noteRemoved()
    folder.release()
    try FileManager.default.removeItem(atPath: "\(bench.path)/\(replaced)")
    folder = try bench.folder()
    #expect(try !folder.partitions().contains(replaced))
    #expect(folder.hasHeld(replaced) && !folder.hasHeld(deleted) && !folder.hasUnnotedRemovals)
  }

  @Test("the folder remembers what it has held, even if that is gone, until it is deleted")
  func remembers() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var folder = try bench.folder()
    #expect(!folder.hasHeld(Workbench.partition(0)))
    _ = openAll(folder)
    folder.release()
    try FileManager.default.removeItem(atPath: "\(bench.path)/\(Workbench.partition(0))")
    folder = try bench.folder()
    #expect((0..<Int32(Self.count)).allSatisfy { folder.hasHeld(Workbench.partition($0)) })
    #expect(!folder.hasHeld(Workbench.partition(9)))
    try folder.delete(Workbench.partition(0))
    #expect(!folder.hasHeld(Workbench.partition(0)))
    // Without a valid list, what is there counts, and is remembered.
    folder.release()
    try Data("nonsense".utf8).write(to: URL(fileURLWithPath: "\(bench.path)/replicas"))
    try bench.folder().release()
    try FileManager.default.removeItem(atPath: "\(bench.path)/\(Workbench.partition(1))")
    folder = try bench.folder()
    #expect(folder.hasHeld(Workbench.partition(1)) && !folder.hasHeld(Workbench.partition(0)))
  }

  @Test("a replica is not missed if its process ends right after marking it as deleted")
  func condemned() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let first = try bench.folder()
    _ = openAll(first)
    try first.condemn([Workbench.partition(0)])
    first.release()
    let folder = try bench.folder()
    #expect(!folder.hasHeld(Workbench.partition(0)) && folder.hasHeld(Workbench.partition(1)))
  }

  @Test("the list of replicas survives a flipped bit in one half, and later one in the other")
  func rottedList() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (first, file) = (try bench.folder(), URL(fileURLWithPath: "\(bench.path)/replicas"))
    _ = openAll(first)
    first.release()
    try FileManager.default.removeItem(atPath: "\(bench.path)/\(Workbench.partition(0))")
    for half in 0...1 {
      var bytes = try Data(contentsOf: file)
      bytes[half * bytes.count / 2 + 30] ^= 1
      try bytes.write(to: file)
      let folder = try bench.folder()
      #expect(folder.hasHeld(Workbench.partition(0)))
      folder.release()
    }
  }

  /// Creates the logs with an injected fault. Returns the number of calls that it could have affected.
  private func make(_ kind: Fault.Kind, after skipped: Int, _ places: inout Set<String>) throws -> Int {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let fault = Fault(kind, "\(bench.path)*", after: skipped)
    let outcomes = openAll(folder)
    fault.end()
    if let place = fault.place { places.insert(place) }
    let comment: Comment = "\(kind), call \(skipped), \(fault.place ?? "nothing")"
    for case .failure(let failure) in outcomes {
      #expect(fault.place != nil && ![.short, .interrupted].contains(kind), comment)
      #expect([.diskFailed, .diskFull, .resourceExhausted].contains(failure.reason), "\(comment): \(failure)")
    }
    // Logs that failed can be opened later, by the same process and by the next one.
    for outcome in openAll(folder) { #expect(throws: Never.self, comment) { try outcome.get() } }
    folder.release()
    for outcome in openAll(try bench.folder()) { #expect(try outcome.get().report.wasClean, comment) }
    return fault.seenCount
  }

  @Test(
    "whichever system call fails: logs are there, or refused and there when they are asked for again",
    arguments: [Fault.Kind.broken, .full, .short, .interrupted, .tooManyFiles])
  func everyCall(kind: Fault.Kind) async throws {
    let expected: Set<String> =
      switch kind {
      case .broken: ["open .log", "write .new", "sync names", "rename .new", "make names"]
      case .full: ["open .log", "write .new", "rename .new", "make names"]
      case .short, .interrupted: ["write .new"]
      case .tooManyFiles: ["open .log"]
      case .torn, .held, .none: []
      }
    try await Fault.everywhere(expected) { try make(kind, after: $0, &$1) }
  }
}
