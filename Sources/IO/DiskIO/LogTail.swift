internal import Bytes
internal import SegmentedLog
internal import Synchronization

/// A log's latest small batches, kept in memory for readers at its end, so that these do not read them from the file
/// again.
///
/// Only kept while somebody reads there. Belongs to the log's loop.
struct LogTail {
  /// Larger batches are left to the page cache: copying them costs more than reading them from there.
  private static let batchBytesMax = 16 << 10
  /// Chunks grow with the traffic, so that the memory is enough for thousands of quiet logs.
  private static let chunkBytes = (2 << 10)...(64 << 10)

  /// Consecutive batches of one segment.
  private struct Chunk {
    let storage: ByteStorage
    /// The position of the first batch in the segment.
    let segment: SegmentID
    let position: Int
    var count = 0
  }

  private let memory: TailMemory
  /// At most two, the newer one last.
  private var chunks: [Chunk] = []
  /// The log layout that the positions refer to.
  private var layout: UInt32 = 0
  private var isWanted = false
  /// True if somebody has read here since the last `rest`.
  private var wasRead = false

  init(_ memory: TailMemory) { self.memory = memory }

  /// Called when a reader has reached the end of the log and will want the next batches.
  mutating func want() {
    isWanted = true
    wasRead = true
  }

  /// Frees the memory if nobody has read here since the last call.
  mutating func rest() {
    if !wasRead {
      isWanted = false
      chunks = []
    }
    wasRead = false
  }

  /// Frees the memory until the next append. Used when the log is idle and its readers have caught up.
  mutating func letGo() { chunks = [] }

  /// Adds a batch appended at `place`, if there are readers for it.
  mutating func append(_ head: UnsafeRawBufferPointer, _ body: ByteSlice, at place: LogPosition, layout: UInt32) {
    let count = head.count + body.count
    guard isWanted, count <= Self.batchBytesMax, hasRoom(for: count, at: place, layout) else { return }
    var chunk = chunks[chunks.count - 1]
    let target = chunk.storage.base + chunk.count
    UnsafeMutableRawBufferPointer(start: target, count: head.count).copyMemory(from: head)
    body.copy(to: target + head.count)
    chunk.count += count
    chunks[chunks.count - 1] = chunk
  }

  /// Makes sure that the last chunk ends at `place` and has room for `count` bytes. Returns false if there is no
  /// memory.
  private mutating func hasRoom(for count: Int, at place: LogPosition, _ layout: UInt32) -> Bool {
    if layout != self.layout {
      chunks = []
      self.layout = layout
    }
    if let last = chunks.last, last.segment == place.segment, last.position + last.count == place.position,
      last.count + count <= last.storage.capacity
    {
      return true
    }
    if chunks.count > 1 { chunks.removeFirst() }
    let wanted = min(max(4 * count, 2 * (chunks.last?.storage.capacity ?? 0)), Self.chunkBytes.upperBound, memory.share)
    guard let storage = memory.take(max(wanted, count, Self.chunkBytes.lowerBound)) else { return false }
    chunks.append(Chunk(storage: storage, segment: place.segment, position: place.position))
    return true
  }

  /// The number of contiguous bytes available from `start`; nil if there are none.
  func count(from start: LogPosition, layout: UInt32) -> Int? {
    chunk(at: start, layout).map { $0.position + $0.count - start.position }
  }

  /// The bytes of these batches, if they are all here and contiguous.
  mutating func bytes(of batches: FoundBatches, layout: UInt32) -> ByteSlice? {
    guard let chunk = chunk(at: batches.start, layout) else { return nil }
    let offset = batches.start.position - chunk.position
    guard offset + batches.sizeInBytes <= chunk.count else { return nil }
    wasRead = true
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
  private static let bytesMax = 16 << 20

  private let used = Atomic<Int>(0)

  /// What one log should take at most. It shrinks as more logs want some.
  var share: Int { (Self.bytesMax - used.load(ordering: .relaxed)) / 128 }

  /// Allocates `count` bytes. Returns nil if too much is in use.
  func take(_ count: Int) -> ByteStorage? {
    guard used.add(count, ordering: .relaxed).newValue <= Self.bytesMax else {
      used.subtract(count, ordering: .relaxed)
      return nil
    }
    return ByteStorage(base: .allocate(byteCount: count, alignment: 16), capacity: count) { [self] base, count in
      base.deallocate()
      used.subtract(count, ordering: .relaxed)
    }
  }
}
