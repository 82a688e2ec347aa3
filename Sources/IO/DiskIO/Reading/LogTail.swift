internal import Bytes
internal import Model
internal import SegmentedLog
internal import Synchronization

/// A log's latest batches, kept in memory for readers at its end, so that these do not read them from the file again.
///
/// Only kept while somebody reads there. Large amounts are kept only for consumers, for whom a read from the file would
/// also have to be verified. For followers, it costs no more than the copy. Belongs to the log's loop.
struct LogTail {
  private static let smallBytesMax = 16 << 10
  /// Chunks grow with the traffic, so that the memory is enough for thousands of quiet logs.
  private static let smallChunkBytes = (2 << 10)...(64 << 10)
  /// Large batches share a chunk of up to this size, and so an answer.
  private static let largeChunkBytesMax = 512 << 10
  /// How much is copied for consumers who have stopped keeping up, in units of `smallBytesMax`: 8 MiB.
  private static let creditMax: UInt16 = 512
  /// How many small batches are copied after a follower's last small read.
  private static let followersCreditMax: UInt8 = 32

  /// When a consumer last read here, in terms of calls of `rest`.
  private enum Interest { case none, beforeRest, sinceRest }

  /// Consecutive batches of one segment.
  private struct Chunk {
    let storage: ByteStorage
    /// The position of the first batch in the segment.
    let segment: SegmentID
    let position: Int
    let isForLarge: Bool
    var count = 0
    /// The offset after the last batch.
    var nextOffset = Offset.zero
  }

  private let memory: TailMemory
  /// The newest one last.
  private var chunks: [Chunk] = []
  /// The log layout that the positions refer to.
  private var layout: UInt32 = 0
  /// How much more of large batches is copied before a consumer has to read here again.
  private var credit: UInt16 = 0
  private var interest = Interest.none
  /// How many more small batches are copied even without consumers.
  private var followersCredit: UInt8 = 0

  init(_ memory: TailMemory) { self.memory = memory }

  /// Called when a consumer has reached the end of the log, or read from here, and will want the next batches.
  mutating func wantForConsumers() { (interest, credit) = (.sinceRest, Self.creditMax) }

  /// Called when a follower has read the last `bytes` of the log. For a few, the system calls cost more than a copy.
  mutating func followerRead(_ bytes: Int) {
    followersCredit = bytes <= Self.smallBytesMax ? Self.followersCreditMax : 0
  }

  /// Frees the memory if no consumer has read here since the last call.
  mutating func rest() {
    interest = interest == .sinceRest ? .beforeRest : .none
    if interest == .none { (credit, chunks) = (0, []) }
  }

  /// Frees the memory until the next append. Used when the log is idle, or nobody keeps up with it.
  mutating func letGo() { if !chunks.isEmpty { chunks = [] } }

  /// Adds the batch that has just been appended at `place` and ends before `nextOffset`, if there are readers for it.
  mutating func append(
    _ head: UnsafeRawBufferPointer, _ body: ByteSlice, at place: LogPosition, nextOffset: Offset, layout: UInt32,
    highWatermark: Offset
  ) {
    guard interest != .none || followersCredit > 0 else { return letGo() }
    let count = head.count + body.count
    if count > Self.smallBytesMax {
      guard credit > 0 else { return chunks.removeAll(where: \.isForLarge) }
      credit -= min(credit, UInt16(clamping: count / Self.smallBytesMax))
    }
    followersCredit -= min(followersCredit, 1)
    if layout != self.layout { (chunks, self.layout) = ([], layout) }
    guard hasRoom(for: count, at: place) || addChunk(for: count, at: place, highWatermark) else { return }
    var chunk = chunks[chunks.count - 1]
    let target = chunk.storage.base + chunk.count
    UnsafeMutableRawBufferPointer(start: target, count: head.count).copyMemory(from: head)
    body.copy(to: target + head.count)
    (chunk.count, chunk.nextOffset) = (chunk.count + count, nextOffset)
    chunks[chunks.count - 1] = chunk
  }

  /// True if the last chunk ends at `place` and has room for `count` bytes.
  private func hasRoom(for count: Int, at place: LogPosition) -> Bool {
    guard let last = chunks.last, last.segment == place.segment else { return false }
    return last.position + last.count == place.position && last.count + count <= last.storage.capacity
  }

  /// Begins a chunk for a batch of `count` bytes. Returns false if there is no memory.
  private mutating func addChunk(for count: Int, at place: LogPosition, _ highWatermark: Offset) -> Bool {
    let isLarge = count > Self.smallBytesMax
    removeOld(keeping: isLarge ? memory.room(forLarge: true) / 2 : 0, highWatermark)
    let most = isLarge ? Self.largeChunkBytesMax : Self.smallChunkBytes.upperBound
    // The share of a log shrinks as more of them want some. Followers leave most of the memory to consumers.
    let share = memory.room(forLarge: isLarge) / (isLarge ? 16 : interest == .none ? 1024 : 128)
    let wanted = min(max(4 * count, 2 * (chunks.last?.storage.capacity ?? 0)), most, share)
    let bytes = max(wanted, count, Self.smallChunkBytes.lowerBound)
    guard let storage = memory.take(bytes, forLarge: isLarge, forFollowers: interest == .none) else { return false }
    chunks.append(Chunk(storage: storage, segment: place.segment, position: place.position, isForLarge: isLarge))
    return true
  }

  /// Of small batches, only the last chunk stays. Large ones stay until consumers may read them, and then `bytesMax` of
  /// them.
  private mutating func removeOld(keeping bytesMax: Int, _ highWatermark: Offset) {
    var held = chunks.reduce(0) { $0 + $1.storage.capacity }
    var left = chunks.count
    chunks.removeAll { chunk in
      left -= 1
      let isOld = chunk.isForLarge ? chunk.nextOffset <= highWatermark && held > bytesMax : left > 0
      if isOld { held -= chunk.storage.capacity }
      return isOld
    }
  }

  /// The number of contiguous bytes available from `start`; nil if there are none.
  func count(from start: LogPosition, layout: UInt32) -> Int? {
    chunk(at: start, layout).map { $0.position + $0.count - start.position }
  }

  /// The bytes of these batches, if they are all here and contiguous.
  func bytes(of batches: FoundBatches, layout: UInt32) -> ByteSlice? {
    guard let chunk = chunk(at: batches.start, layout) else { return nil }
    let offset = batches.start.position - chunk.position
    guard offset + batches.sizeInBytes <= chunk.count else { return nil }
    return ByteSlice(chunk.storage, offset: offset, count: batches.sizeInBytes)
  }

  private func chunk(at place: LogPosition, _ layout: UInt32) -> Chunk? {
    guard layout == self.layout else { return nil }
    return chunks.last {
      $0.segment == place.segment && $0.position <= place.position && place.position < $0.position + $0.count
    }
  }
}

/// Bounds the memory for the tails of one loop's logs. Slow readers may hold some of it as well.
final class TailMemory: Sendable {
  private let bytesMax: Int
  private let used = Atomic<Int>(0)
  /// The part of that for logs without consumers.
  private let usedForFollowers = Atomic<Int>(0)

  init(bytesMax: Int) { self.bytesMax = bytesMax }

  /// How much is left. Large batches leave a quarter to small ones.
  func room(forLarge isLarge: Bool) -> Int {
    max(0, (isLarge ? bytesMax / 4 * 3 : bytesMax) - used.load(ordering: .relaxed))
  }

  /// Allocates `count` bytes. Returns nil if too much is in use; followers get at most half. Call it on the loop.
  func take(_ count: Int, forLarge isLarge: Bool, forFollowers: Bool) -> ByteStorage? {
    guard count <= room(forLarge: isLarge) else { return nil }
    if forFollowers {
      guard usedForFollowers.load(ordering: .relaxed) + count <= bytesMax / 2 else { return nil }
      usedForFollowers.add(count, ordering: .relaxed)
    }
    used.add(count, ordering: .relaxed)
    return ByteStorage(base: .allocate(byteCount: count, alignment: 16), capacity: count) { [self] base, count in
      base.deallocate()
      used.subtract(count, ordering: .relaxed)
      if forFollowers { usedForFollowers.subtract(count, ordering: .relaxed) }
    }
  }
}
