import Bytes
import CFaultyDisk
import Foundation
import Model
import Runtime
import SegmentedLog
import Synchronization
import Testing

@testable import DiskIO

@Suite("Reading what is not in memory")
struct ColdReadTests {
  private static let segment = "00000000000000000000.log"

  /// Drops a file from the page cache; false if the file system keeps files only in memory.
  private func forget(_ path: String) throws -> Bool {
    let descriptor = open(path, O_RDONLY)
    try #require(descriptor >= 0)
    defer { close(descriptor) }
    posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
    return try bytesInMemory(path) == 0
  }

  private func bytesInMemory(_ path: String) throws -> Int {
    let descriptor = open(path, O_RDONLY)
    try #require(descriptor >= 0)
    defer { close(descriptor) }
    let count = Int(lseek(descriptor, 0, SEEK_END))
    let page = Int(sysconf(Int32(_SC_PAGESIZE)))
    let mapping = try #require(mmap(nil, count, PROT_READ, MAP_SHARED, descriptor, 0))
    defer { munmap(mapping, count) }
    var pages = [UInt8](repeating: 0, count: (count + page - 1) / page)
    try #require(mincore(mapping, count, &pages) == 0)
    return pages.count { $0 & 1 == 1 } * page
  }

  /// Reads as a consumer does, and tells whether that took the reading thread.
  private func read(
    _ log: TestLog, from offset: Int64, bytesMax: Int, below limit: Int64, _ hint: BatchPlace? = nil,
    cached: [String] = []
  ) async throws -> (isLookUp: Bool, read: LogRead?) {
    try await log.answers { log, completion in
      let answer = try whileCached(cached) {
        try log.read(from: Offset(offset), bytesMax: bytesMax, below: Offset(limit), hint: hint, check: .atOnce)
      }
      switch answer {
      case .read(let read): completion(.success((false, read)))
      case .lookUp(let search): log.look(up: search) { completion($0.map { (true, $0) }) }
      case .nothing, .outOfRange: completion(.success((false, nil)))
      }
    }
  }

  @Test("the loop does not wait for the disk: what is not in memory is read beside it, and then is in memory")
  func runOffLoop() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    let content = try batch(1, bytes: 100_000)
    _ = try await log.append([content, content, content])
    let expected = (0..<3).flatMap { stamped(content, Int64($0)) }
    let path = bench.file(Self.segment)
    @Sendable func readAll(_ log: PartitionLog) throws(LogFailure) -> LogReadResult {
      try log.read(from: .zero, bytesMax: 1 << 20, below: log.writtenEndOffset)
    }
    func bytes(_ answer: LogReadResult) throws -> [UInt8]? {
      if case .read(let read) = answer { try read.batches.contents().array } else { nil }
    }
    #expect(try await bytes(log.get { log in try whileCached([path]) { try readAll(log) } }) == expected)
    if try forget(path) {
      let (cold, warm): (LogRead?, LogReadResult) = try await log.answers { log, completion in
        guard case .lookUp(let search) = try readAll(log) else { return completion(.success((nil, .nothing))) }
        // At once, before the system can evict the pages again.
        log.look(up: search) { cold in completion(Result { () throws(LogFailure) in try (cold.get(), readAll(log)) }) }
      }
      #expect(try cold?.batches.contents().array == expected && bytes(warm) == expected)
    }
    try await log.close()
  }

  @Test("lookups that are given up do not pile up behind those that wait for the disk")
  func givenUp() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    _ = try await log.append([try batch(1, bytes: 1000)])
    let keptCount: Int = try await log.get { log in
      let answer = try log.read(from: .zero, bytesMax: 1000, below: log.writtenEndOffset, check: .lookUp)
      guard case .lookUp(let search) = answer else { return .max }
      // The disk's answers cannot arrive before this returns.
      var keptCount = 10_000
      for _ in 0..<keptCount {
        let givenUp = Latch()
        log.look(up: search, unless: givenUp) { _ in keptCount -= 1 }
        givenUp.set()
      }
      return keptCount
    }
    #expect(keptCount < 400)
    try await log.close()
  }

  @Test("cached bytes are not taken for cold ones when threads compete for the processors")
  func preempted() throws {
    let url = FileManager.default.temporaryDirectory.appending(path: "newswire-\(UUID())")
    try Data(count: 3_000_000).write(to: url)
    defer { unlink(url.path) }
    let file = FileReference(descriptor: open(url.path, O_RDONLY)) { close($0) }
    // It begins inside a large page.
    let range = FileRange(file: file, offset: 2_000_000, count: 1_000_000)
    let mistakes = Atomic(0)
    try whileCached([url.path]) {
      let threads = DispatchGroup()
      for _ in 0..<2 * ProcessInfo.processInfo.activeProcessorCount {
        threads.enter()
        Thread.detachNewThread {
          mistakes.add((0..<100_000).count { _ in !SystemCalls.isInMemory(range) }, ordering: .relaxed)
          threads.leave()
        }
      }
      threads.wait()
    }
    let count = mistakes.load(ordering: .relaxed)
    #expect(count < 5 * ProcessInfo.processInfo.activeProcessorCount)
  }

  @Test("a reader that goes on needs no search, and its batches are read once", arguments: [false, true])
  func goingOn(isCold: Bool) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let content = try batch(1, bytes: 100_000)
    let writing = try await bench.open(folder)
    _ = try await writing.append([[UInt8]](repeating: content, count: 8))
    try await writing.close()
    // A log that is opened again knows no positions.
    let log = try await bench.open(folder)
    var hint = try await read(log, from: 0, bytesMax: 1, below: 7).read?.next
    // Up to the size, one batch that exceeds it, and up to the limit.
    for (offsets, bytesMax) in [(Int64(1)..<4, 390_000), (4..<5, 70_000), (5..<7, 1 << 20)] {
      let isOnDisk = try isCold && forget(bench.file(Self.segment))
      let (isLookUp, found) = try await read(log, from: offsets.lowerBound, bytesMax: bytesMax, below: 7, hint)
      #expect(found?.batches.slice?.array == offsets.flatMap { stamped(content, $0) })
      if isOnDisk { #expect(isLookUp) }
      hint = found?.next
    }
    try await log.close()
  }

  @Test(
    "a reader without a position waits for the reading thread only if it needs the disk", arguments: [100, 100_000])
  func withoutHint(bytes: Int) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let content = try batch(1, bytes: bytes)
    let writing = try await bench.open(folder)
    _ = try await writing.append([[UInt8]](repeating: content, count: 100))
    try await writing.close()
    // File systems without a disk cannot read without waiting, and leave every search to the thread.
    guard try forget(bench.file(Self.segment)) else { return }
    let files = [Self.segment, "00000000000000000000.index"].map { bench.file($0) }
    let log = try await bench.open(folder)
    func needsThread(_ offset: Int64, isCached: Bool = true) async throws -> Bool {
      let (isLookUp, found) = try await read(log, from: offset, bytesMax: 1, below: 100, cached: isCached ? files : [])
      #expect(try found?.batches.contents().array == stamped(content, offset))
      return isLookUp
    }
    // The first one opens the files.
    _ = try await needsThread(50)
    for offset: Int64 in [0, 1, 37, 99] { #expect(try await !needsThread(offset)) }
    let putOff = try await log.get { log in
      try whileCached(files) {
        try (0..<1000).count { _ in
          let answer = try log.read(from: Offset(60), bytesMax: 1, below: Offset(100), check: .atOnce)
          return if case .lookUp = answer { true } else { false }
        }
      }
    }
    #expect((700..<1000).contains(putOff), "one tick has time for only some searches")
    // A small file may be read back before the loop looks again.
    if bytes > 100, try forget(bench.file(Self.segment)) { #expect(try await needsThread(70, isCached: false)) }
    try await log.close()
  }

  @Test("whoever reads old records through leaves few of them in memory", arguments: [false, true], [false, true])
  func wake(isReopened: Bool, givesHints: Bool) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    var log = try await bench.open(folder)
    let content = try batch(1, bytes: 1_000_000)
    for _ in 0..<12 { _ = try await log.append([[UInt8]](repeating: content, count: 8)) }
    if isReopened {
      try await log.close()
      log = try await bench.open(folder)
    }
    let path = bench.file(Self.segment)
    let isForgotten = try forget(path)
    var hint: BatchPlace?
    for offset in Int64(0)..<96 {
      let answer = try await log.answers { [hint] log, completion in
        log.read(
          from: Offset(offset), bytesMax: content.count, below: log.writtenEndOffset, hint: hint, completion: completion
        )
      }
      guard case .read(let read) = answer else { throw LogFailure.closed }
      #expect(try read.batches.contents().array == stamped(content, offset))
      if givesHints { hint = read.next }
    }
    if isForgotten { #expect(try bytesInMemory(path) < 32 << 20) }
    try await log.close()
  }

  @Test(
    "the last blocks of idle logs are read back together, before the first of them is written", .timeLimit(.minutes(10))
  )
  func lastBlocks() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let logs = [try await bench.open(folder, 0), try await bench.open(folder, 1)]
    // Too large for the journal, so that the logs' own files are synced.
    for log in logs { _ = try await log.append([batch(bytes: 100_000)]) }
    let last = bench.file(Self.segment, of: 1)
    guard try forget(last) else { return }
    let held = Fault(.held, "\(bench.path)/*.log", calls: faulty_write, times: .max)
    defer { held.end() }
    try await bench.on {
      for log in logs.map(\.bound.value) {
        log.rest()
        try log.append(ByteSlice(batch()), leaderEpoch: .zero, sync: .immediately, now: wallClock())
      }
    }
    try await until("the first write") { held.changedCount == 1 }
    try await until("the last block of the second log") { try bytesInMemory(last) > 0 }
  }
}
