import Bytes
import DiskIO
import Foundation
import Model
import RecordBatch
import Runtime
import SegmentedLog
import Testing

/// The folder, loop and disk threads of one test.
final class Workbench: Sendable {
  let path: String
  let loop: EventLoop
  let thread: DiskThreads
  static let topic = UUID128(high: 0x1234, low: 0x5678)

  init(path: String? = nil) throws {
    self.path =
      path ?? FileManager.default.temporaryDirectory.appendingPathComponent("newswire-\(UUID().uuidString)").path
    loop = try EventLoop(name: "test")
    loop.start()
    thread = DiskThreads(loop: loop)
  }

  func folder() throws -> LogFolder {
    var random = SystemRandom()
    return try LogFolder(path: path, random: &random)
  }

  static func partition(_ index: Int32) -> TopicPartition {
    TopicPartition(topic: topic, partition: PartitionIndex(index))
  }

  func open(
    _ folder: LogFolder, _ index: Int32 = 0, _ configuration: LogConfiguration = LogConfiguration(),
    on thread: DiskThreads? = nil
  ) async throws -> TestLog {
    let opened = try folder.open(Self.partition(index), configuration: configuration, now: wallClock())
    return try await on {
      TestLog(LoopBound(PartitionLog(opened, on: thread ?? self.thread), on: self.loop), opened.report)
    }
  }

  func on<R: Sendable>(_ body: @escaping @Sendable () throws -> R) async throws -> R {
    try await LoopBound((), on: loop).run { try body() }
  }

  func file(_ name: String, of index: Int32 = 0) -> String { "\(path)/\(Self.partition(index))/\(name)" }

  /// Opens the folder as a new process would. This one stops without closing anything.
  func restarted() throws -> Workbench {
    thread.stop()
    loop.stop()
    return try Workbench(path: path)
  }

  func stop() {
    thread.stop()
    loop.stop()
    try? FileManager.default.removeItem(atPath: path)
  }
}

/// A wrapper for tests in which every call waits for its result.
struct TestLog: Sendable {
  let bound: LoopBound<PartitionLog>
  /// What recovery found when it was opened.
  let report: RecoveryReport?

  init(_ bound: LoopBound<PartitionLog>, _ report: RecoveryReport? = nil) {
    self.bound = bound
    self.report = report
  }

  func get<R: Sendable>(_ body: @escaping @Sendable (PartitionLog) throws -> R) async throws -> R {
    try await bound.run(body)
  }

  /// Appends all batches in one tick, and waits until each is as durable as requested.
  func append(_ batches: [[UInt8]], epoch: Int32 = 0, sync: SyncDemand = .immediately) async throws -> [PartitionLog
    .Appended]
  {
    try await answers { log, completion in
      var places: [PartitionLog.Appended] = []
      var left = batches.count
      for batch in batches {
        places.append(
          try log.append(ByteSlice(batch), leaderEpoch: LeaderEpoch(epoch), sync: sync, now: wallClock()) { result in
            left -= 1
            switch result {
            case .failure(let failure): if left >= 0 { left = -1; completion(.failure(failure)) }
            case .success: if left == 0 { completion(.success(places)) }
            }
          })
      }
    }
  }

  func read(_ offset: Int64, bytesMax: Int = 1 << 20, below limit: Int64? = nil) async throws -> [UInt8] {
    let answer = try await answers { log, completion in
      log.read(
        from: Offset(offset), bytesMax: bytesMax, below: limit.map { Offset($0) } ?? log.writtenEndOffset,
        completion: completion)
    }
    guard case .read(let read) = answer else { return [] }
    return try read.batches.contents().array
  }

  func close() async throws {
    try await answers { (log, completion: @escaping (Result<Void, LogFailure>) -> Void) in
      log.close(completion: completion)
    }
  }

  func answers<R: Sendable>(
    _ body: @escaping @Sendable (PartitionLog, @escaping (Result<R, LogFailure>) -> Void) throws -> Void
  ) async throws -> R {
    try await withCheckedThrowingContinuation { continuation in
      bound.execute { log in
        do {
          try body(log) { continuation.resume(with: $0) }
        } catch { continuation.resume(throwing: error) }
      }
    }
  }
}

func batch(_ count: Int = 1, bytes: Int = 10, timestamp: Int64 = 1_700_000_000_000) throws -> [UInt8] {
  var builder = RecordBatchBuilder()
  for index in 0..<count {
    builder.append(
      key: nil, value: Array(repeating: 0x42, count: bytes), timestamp: Timestamp(timestamp + Int64(index)))
  }
  return try builder.build()
}

func stamped(_ batch: [UInt8], _ offset: Int64, epoch: Int32 = 0) -> [UInt8] {
  var batch = batch
  batch.withUnsafeMutableBytes {
    RecordBatchStamp.stamp($0, baseOffset: Offset(offset), leaderEpoch: LeaderEpoch(epoch))
  }
  return batch
}

/// Waits until `isSo`, and records an issue if that takes too long.
func until(_ what: String, seconds: Int = 20, _ isSo: () async throws -> Bool) async throws {
  for _ in 0..<200 * seconds {
    if try await isSo() { return }
    try await Task.sleep(for: .milliseconds(5))
  }
  Issue.record("not within \(seconds) seconds: \(what)")
}

/// The number of files below `path` that this process has open, including deleted ones.
func openFilesCount(below path: String) throws -> Int {
  try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").count { name in
    let target = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/fd/\(name)")
    return target?.hasPrefix(path) == true
  }
}

/// Runs `body` with these files in the page cache. Some machines evict pages within seconds, so they are locked there, as
/// far as the process may lock memory.
func whileCached<R>(_ paths: [String], _ body: () throws -> R) throws -> R {
  guard let path = paths.first else { return try body() }
  let file = try FileHandle(forReadingFrom: URL(filePath: path))
  let count = try file.readToEnd()?.count ?? 0
  let mapping = mmap(nil, count, PROT_READ, MAP_SHARED, file.fileDescriptor, 0)
  try file.close()
  defer { munmap(mapping, count) }
  mlock(mapping, count)
  return try whileCached(Array(paths.dropFirst()), body)
}
