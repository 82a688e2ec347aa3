internal import Bytes
internal import Synchronization

/// A bounded pool of buffers for unacknowledged records.
///
/// New records get no memory once `bytesMax` are in use. A buffer returns to the pool automatically when its last slice is
/// released, on whichever thread that happens, and stays there until `trim` finds it unused.
final class BufferPool: Sendable {
  private struct State: ~Copyable {
    var outstandingBytes = 0
    var idle = IdleMemory()
    var isWanted = false
  }

  /// The smallest buffer size.
  static let capacityMin = 4 << 10
  /// How far idle buffers may take the pool beyond `bytesMax`, because they are not always of the size that is needed.
  private static let slackBytes = 16 << 20

  /// The maximum number of bytes in use at once.
  let bytesMax: Int
  private let state = Mutex(State())
  private let onRoom: @Sendable () -> Void

  /// Creates a pool. `onRoom` is called when memory is returned after `allocate` has failed.
  init(bytesMax: Int, onRoom: @escaping @Sendable () -> Void = {}) {
    self.bytesMax = bytesMax
    self.onRoom = onRoom
  }

  /// The number of bytes in use.
  var outstandingBytes: Int { state.withLock { $0.outstandingBytes } }

  /// The number of bytes kept for reuse.
  var idleBytes: Int { state.withLock { $0.idle.byteCount } }

  /// A buffer of at least `capacity` bytes; nil if that would exceed the limit. `onRoom` then signals when to retry.
  /// With `mayOverdraw`, any free memory is enough. So it is if none is in use, as no more would become free.
  func allocate(_ capacity: Int, mayOverdraw: Bool = false) -> ByteStorage? {
    let size = Self.rounded(capacity)
    let hasRoom = state.withLock { state in
      let hasRoom = state.outstandingBytes + (mayOverdraw || state.outstandingBytes == 0 ? 1 : size) <= bytesMax
      if hasRoom { state.outstandingBytes += size } else { state.isWanted = true }
      return hasRoom
    }
    return hasRoom ? buffer(size) : nil
  }

  /// Frees the buffers that have not been needed since the last call. Returns true if any are left, idle or in use.
  func trim() -> Bool {
    state.withLock { state in
      state.idle.trim()
      return state.idle.byteCount + state.outstandingBytes > 0
    }
  }

  private func buffer(_ size: Int) -> ByteStorage {
    let found = state.withLock { state -> IdleMemory.Block? in
      if let block = state.idle.take(size) { return block }
      if state.outstandingBytes + state.idle.byteCount - Self.slackBytes > bytesMax { state.idle = IdleMemory() }
      return nil
    }
    let base = found?.base ?? .allocate(byteCount: size, alignment: 16)
    return ByteStorage(base: base, capacity: size) { [self] base, size in give(back: IdleMemory.Block(base), size) }
  }

  private func give(back block: IdleMemory.Block, _ size: Int) {
    let isWanted = state.withLock { state in
      state.outstandingBytes -= size
      state.idle.keep(block, size)
      defer { state.isWanted = false }
      return state.isWanted
    }
    if isWanted { onRoom() }
  }

  /// The buffer size for a requested capacity: a power of two, so that buffers can be reused.
  static func rounded(_ capacity: Int) -> Int {
    if capacity <= capacityMin { return capacityMin }
    return 1 << (Int.bitWidth - (capacity - 1).leadingZeroBitCount)
  }
}
