internal import Bytes
internal import Synchronization

/// A bounded pool of buffers for unacknowledged records.
///
/// New records get no memory once `bytesMax` are in use. A buffer returns to the pool automatically when its last slice is
/// released, on whichever thread that happens.
final class BufferPool: Sendable {
  private struct State {
    var outstandingBytes = 0
    var cachedBytes = 0
    /// Indexed by the binary logarithm of the buffer size.
    var cached: [[Address]] = Array(repeating: [], count: Int.bitWidth)
    var isWanted = false
  }
  private struct Address: @unchecked Sendable { let pointer: UnsafeMutableRawPointer }

  /// The smallest buffer size.
  static let capacityMin = 4 << 10
  private static let cachedBytesMax = 16 << 20

  /// The maximum number of bytes in use at once.
  let bytesMax: Int
  private let state = Mutex(State())
  private let onRoom: @Sendable () -> Void

  /// Creates a pool. `onRoom` is called when memory is returned after `allocate` has failed.
  init(bytesMax: Int, onRoom: @escaping @Sendable () -> Void = {}) {
    self.bytesMax = bytesMax
    self.onRoom = onRoom
  }

  deinit {
    state.withLock { state in
      for addresses in state.cached { for address in addresses { address.pointer.deallocate() } }
    }
  }

  /// The number of bytes in use.
  var outstandingBytes: Int { state.withLock { $0.outstandingBytes } }

  /// A buffer of at least `capacity` bytes; nil if that would exceed the limit. `onRoom` then signals when to retry.
  /// With `mayOverdraw`, any free memory is enough.
  func allocate(_ capacity: Int, mayOverdraw: Bool = false) -> ByteStorage? {
    let size = Self.rounded(capacity)
    let hasRoom = state.withLock { state in
      let hasRoom = state.outstandingBytes + (mayOverdraw ? 1 : size) <= bytesMax
      if hasRoom { state.outstandingBytes += size } else { state.isWanted = true }
      return hasRoom
    }
    return hasRoom ? buffer(size) : nil
  }

  /// A buffer of at least `capacity` bytes, even beyond the limit, for the contents of buffers that are then released.
  func allocateInExchange(_ capacity: Int) -> ByteStorage {
    let size = Self.rounded(capacity)
    state.withLock { $0.outstandingBytes += size }
    return buffer(size)
  }

  private func buffer(_ size: Int) -> ByteStorage {
    let found = state.withLock { state -> Address? in
      guard let address = state.cached[size.trailingZeroBitCount].popLast() else { return nil }
      state.cachedBytes -= size
      return address
    }
    let base = found?.pointer ?? .allocate(byteCount: size, alignment: 16)
    return ByteStorage(base: base, capacity: size) { [self] base, size in give(back: Address(pointer: base), size) }
  }

  private func give(back address: Address, _ size: Int) {
    let (isKept, isWanted) = state.withLock { state in
      state.outstandingBytes -= size
      defer { state.isWanted = false }
      guard state.cachedBytes + size <= Self.cachedBytesMax else { return (false, state.isWanted) }
      state.cachedBytes += size
      state.cached[size.trailingZeroBitCount].append(address)
      return (true, state.isWanted)
    }
    if !isKept { address.pointer.deallocate() }
    if isWanted { onRoom() }
  }

  /// The buffer size for a requested capacity: a power of two, so that buffers can be reused.
  static func rounded(_ capacity: Int) -> Int {
    if capacity <= capacityMin { return capacityMin }
    return 1 << (Int.bitWidth - (capacity - 1).leadingZeroBitCount)
  }
}
