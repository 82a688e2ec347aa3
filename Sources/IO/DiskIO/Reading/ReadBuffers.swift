internal import Bytes

/// Memory in which batches are verified, and from which they are sent. Belongs to a loop.
///
/// Reads lie one after the other in a few buffers. A buffer is used again once nothing refers to it, and slow readers
/// can hold no more than all of them.
final class ReadBuffers {
  /// More than a reader usually gets.
  static let bufferBytes = 4 << 20
  /// From this size on, a read prefers the start of a buffer, which is more likely to be in the processor's cache.
  private static let largeBytes = 512 << 10
  /// Enough for the largest batch that a topic takes by default. One that does not fit its room is read three times.
  private static let batchBytes = (1 << 20) + 4096

  private var buffers: [(storage: ByteStorage, used: Int)] = []
  private let countMax: Int

  init(countMax: Int) { self.countMax = countMax }

  /// Room for as many of `bytes` as possible; nil if too much is in use.
  func take(_ bytes: ClosedRange<Int>) -> ByteSlice? {
    noteFree()
    let preferred = bytes.lowerBound >= Self.largeBytes ? Self.bufferBytes : min(bytes.upperBound, Self.batchBytes)
    guard let index = buffer(withRoom: max(bytes.lowerBound, preferred)) ?? buffer(withRoom: bytes.lowerBound) else {
      return nil
    }
    let (storage, used) = buffers[index]
    let room = ByteSlice(storage, offset: used, count: min(bytes.upperBound, storage.capacity - used))
    buffers[index].used += room.count
    return room
  }

  /// Takes back all but the first `count` bytes of `room`, unless more has been taken after it.
  func shrink(_ room: ByteSlice, to count: Int) {
    let index = buffers.firstIndex { $0.storage === room.storage && $0.used == room.offset + room.count }
    if let index { buffers[index].used = room.offset + count }
  }

  /// Frees the buffers to which nothing refers.
  func rest() {
    for index in buffers.indices.reversed() where isFree(index) { buffers.remove(at: index) }
  }

  private func isFree(_ index: Int) -> Bool { isKnownUniquelyReferenced(&buffers[index].storage) }

  private func noteFree() { for index in buffers.indices where isFree(index) { buffers[index].used = 0 } }

  private func buffer(withRoom bytes: Int) -> Int? {
    if let index = buffers.firstIndex(where: { $0.used + bytes <= Self.bufferBytes }) { return index }
    guard buffers.count < countMax, bytes <= Self.bufferBytes else { return nil }
    buffers.append((ByteStorage(capacity: Self.bufferBytes), 0))
    return buffers.count - 1
  }
}
