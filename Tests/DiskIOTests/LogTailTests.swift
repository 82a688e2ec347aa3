import Bytes
import DiskIO
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@Suite("Reading at the end of a log")
struct LogTailTests {
  /// The result of one read.
  private struct Found: Sendable {
    let bytes: [UInt8]
    let isInMemory: Bool
    let next: Offset
    let storage: ObjectIdentifier?
  }

  private func read(_ log: TestLog, _ offset: Offset, bytesMax: Int = 1 << 20) async throws -> Found? {
    let (answer, isAtOnce): (LogReadResult, Bool) = try await log.answers { log, completion in
      var isAtOnce = true
      log.read(from: offset, bytesMax: bytesMax, below: log.writtenEndOffset) { completion($0.map { ($0, isAtOnce) }) }
      isAtOnce = false
    }
    guard case .read(let read) = answer else { return nil }
    let bytes = try read.batches.contents().array
    // What the reading thread has fetched from the disk comes in memory too.
    guard isAtOnce, case .bytes(let slice) = read.batches else {
      return Found(bytes: bytes, isInMemory: false, next: read.nextOffset, storage: nil)
    }
    return Found(
      bytes: bytes, isInMemory: true, next: read.nextOffset, storage: slice.storage.map { ObjectIdentifier($0) })
  }

  @Test("what is written while somebody waits at the end is read from memory, by all of them the same")
  func follow() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    let content = try batch(2, bytes: 100)
    _ = try await log.append([content])
    #expect(try await read(log, Offset(0))?.isInMemory == false)
    #expect(try await read(log, Offset(2)) == nil)
    _ = try await log.append([content, content])
    let first = try #require(try await read(log, Offset(2)))
    let second = try #require(try await read(log, Offset(2)))
    #expect(first.isInMemory && first.bytes == stamped(content, 2) + stamped(content, 4) && first.next == Offset(6))
    #expect(second.bytes == first.bytes && second.storage == first.storage)
    #expect(try await read(log, Offset(3), bytesMax: 1)?.bytes == stamped(content, 2))
    let older = try #require(try await read(log, Offset(0)))
    #expect(!older.isInMemory && older.bytes.count == 3 * content.count)
    try await log.close()
  }

  @Test("a read that reaches beyond a piece of memory gives what is in it, and the next one goes on")
  func pieces() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    let content = try batch(1, bytes: 10_000)
    #expect(try await read(log, Offset(0)) == nil)
    for _ in 0..<8 { _ = try await log.append([content], sync: .never) }
    var offset = Offset(0)
    var steps: [Int64] = []
    while let found = try await read(log, offset) {
      #expect(found.isInMemory)
      #expect(found.bytes == (offset.rawValue..<found.next.rawValue).flatMap { stamped(content, $0) })
      offset = found.next
      steps.append(offset.rawValue)
    }
    #expect(steps == [4, 8])
    try await log.close()
  }

  @Test("memory is given up when nobody reads there any more")
  func rest() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    #expect(try await read(log, Offset(0)) == nil)
    _ = try await log.append([batch(1, bytes: 40_000), batch(1)])
    #expect(try await read(log, Offset(1))?.isInMemory == true)
    func pass() async throws {
      try await log.get { $0.restTail() }
      _ = try await log.append([batch(1)])
    }
    try await pass()
    #expect(try await read(log, Offset(2))?.isInMemory == true)
    try await pass()
    try await pass()
    #expect(try await read(log, Offset(4))?.isInMemory == false)
    try await log.close()
  }

  @Test("large batches are kept for consumers, not for others", arguments: [LogReader.consumer, .follower, .passing])
  func large(reader: LogReader) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    let content = try batch(1, bytes: 100_000)
    try await log.get { _ = try $0.read(from: .zero, bytesMax: 1, below: .zero, by: reader) }
    _ = try await log.append([content])
    let found = try await read(log, .zero)
    #expect(found?.isInMemory == (reader == .consumer) && found?.bytes == stamped(content, 0))
    try await log.close()
  }

  @Test("small batches are kept for a follower while it reads few at a time")
  func follower() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    let content = try batch(1, bytes: 1000)
    /// Appends batches and reads them as a follower does, which never asks at the end.
    func areInMemory(_ count: Int) async throws -> Bool {
      let start = try await log.append([[UInt8]](repeating: content, count: count))[0].baseOffset
      let answer = try await log.get {
        try $0.read(from: start, bytesMax: 1 << 20, below: $0.writtenEndOffset, by: .follower)
      }
      guard case .read(let read) = answer, let bytes = read.batches.slice else { return false }
      #expect(bytes.array == (start.rawValue..<read.nextOffset.rawValue).flatMap { stamped(content, $0) })
      return true
    }
    var found: [Bool] = []
    for count in [1, 1, 1, 100, 1, 1] { found.append(try await areInMemory(count)) }
    #expect(found == [false, true, true, false, false, true])
    try await log.close()
  }

  @Test("followers of many logs leave memory for the consumers of large batches")
  func manyFollowers() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let content = try batch(1, bytes: 16_000)
    var logs: [TestLog] = []
    for index: Int32 in 0..<400 {
      let log = try await bench.open(folder, index)
      logs.append(log)
      _ = try await log.append([content])
      try await log.get { _ = try $0.read(from: .zero, bytesMax: 1 << 20, below: $0.writtenEndOffset, by: .follower) }
      _ = try await log.append([[UInt8]](repeating: content, count: 8), sync: .never)
    }
    let log = try await bench.open(folder, 400)
    #expect(try await read(log, .zero) == nil)
    _ = try await log.append([batch(1, bytes: 1_000_000)])
    #expect(try await read(log, .zero)?.isInMemory == true)
    #expect(try await read(logs[0], Offset(8))?.isInMemory == true)
  }

  @Test("large batches stay until they are acknowledged, and are no longer copied for consumers that fall behind")
  func largeInFlight() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    let content = try batch(1, bytes: 1_000_000)
    func isInMemory(_ offset: Int64) async throws -> Bool? { try await read(log, Offset(offset))?.isInMemory }
    #expect(try await isInMemory(0) == nil)
    for first in stride(from: Int64(0), to: 28, by: 7) {
      _ = try await log.append([[UInt8]](repeating: content, count: 7), sync: .never)
      try await log.get { $0.highWatermark = $0.logEndOffset }
      for offset in first..<first + 7 { #expect(try await isInMemory(offset) == true) }
    }
    #expect(try await isInMemory(20) == false)
    _ = try await log.append([[UInt8]](repeating: content, count: 12), sync: .never)
    for offset in Int64(28)..<40 { #expect(try await isInMemory(offset) == false) }
    try await log.close()
  }

  @Test("small batches do not pile up behind a large one that is not acknowledged")
  func behindLarge() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let log = try await bench.open(bench.folder())
    #expect(try await read(log, .zero) == nil)
    _ = try await log.append([batch(1, bytes: 20_000)] + Array(repeating: batch(1, bytes: 16_000), count: 100))
    for (offset, isKept) in [(Int64(0), true), (50, false), (100, true)] {
      #expect(try await read(log, Offset(offset), bytesMax: 1)?.isInMemory == isKept)
    }
    try await log.close()
  }

  @Test("many logs keep a bounded amount, which is enough for all whose batches are small", arguments: [100, 16_000])
  func bound(bytes: Int) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    var kept = 0
    var logs: [TestLog] = []
    for index in 0..<1100 {
      let log = try await bench.open(folder, Int32(index))
      logs.append(log)
      #expect(try await read(log, Offset(0)) == nil)
      _ = try await log.append([batch(1, bytes: bytes)], sync: .never)
      let found = try #require(try await read(log, Offset(0)))
      #expect(try found.bytes == stamped(batch(1, bytes: bytes), 0))
      if found.isInMemory { kept += 1 }
    }
    #expect(bytes == 100 ? kept == logs.count : (256..<1044).contains(kept))
  }

  @Test("whatever is appended, cut off and deleted, memory and file say the same", arguments: 0..<8)
  func model(seed: Int) async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var random = Seeded(UInt64(seed))
    let log = try await bench.open(
      bench.folder(), 0, LogConfiguration(segmentBytesMax: 40_000, retentionBytes: 100_000))
    var written: [(offset: Offset, bytes: [UInt8])] = []
    var reads = 0
    for _ in 0..<300 {
      let start = try await log.get { $0.logStartOffset }
      let end = try await log.get { $0.logEndOffset }
      switch Int.random(in: 0..<20, using: &random) {
      case 0:
        let point = Offset(Int64.random(in: start.rawValue...end.rawValue, using: &random))
        let cut = try await log.answers { log, completion in log.truncate(to: point, completion: completion) }
        written.removeAll { $0.offset >= cut }
      case 1:
        try await log.get { $0.applyRetention(now: wallClock(), highWatermark: $0.syncedEndOffset) }
      case 2...9:
        let content = try batch(
          1 + Int.random(in: 0..<4, using: &random), bytes: Int.random(in: 0..<6000, using: &random),
          timestamp: wallClock().rawValue - Int64(Int.random(in: 0..<1000, using: &random)))
        let place = try await log.append([content], epoch: 3)[0]
        written.append((place.baseOffset, stamped(content, place.baseOffset.rawValue, epoch: 3)))
      default:
        let offset = max(start, Offset(max(0, end.rawValue - Int64(Int.random(in: 0..<12, using: &random)))))
        guard let found = try await read(log, offset, bytesMax: Int.random(in: 0..<60_000, using: &random)) else {
          #expect(offset >= end)
          continue
        }
        reads += found.isInMemory ? 1 : 0
        let below = written.prefix { $0.offset <= offset }.count
        var expected: [UInt8] = []
        for batch in written[max(0, below - 1)...] where batch.offset < found.next { expected += batch.bytes }
        #expect(found.bytes == expected)
      }
    }
    #expect(reads > 20)
  }
}
