import Bytes
import Glibc
import Model
import Synchronization

/// A pool of memory for large received messages.
final class MessageMemory: Sendable {
  /// The pool of this process.
  static let shared = MessageMemory()

  /// The minimum size for pooling. Smaller messages are not counted, and left to `SmallMessageMemory`.
  static let pooledBytesMin = 4 << 10
  /// From this size on, there is a page to spare, so that a message can start anywhere within the first.
  static let placeableBytesMin = 64 << 10
  static let pageBytes = 4 << 10
  /// The maximum amount of unused memory to keep.
  private static let idleBytesMax = 32 << 20
  /// The size of the header before the data, which stores how many bytes are charged to the budget.
  private static let headerBytes = 64

  private struct State: ~Copyable {
    var idle = IdleMemory()
    var trimmedAt: Instant?
  }

  private let state = Mutex(State())

  /// Memory for `count` bytes, returned automatically when the last reference is released.
  func storage(for count: Int) -> ByteStorage {
    let capacity = Self.capacity(Self.sizeClass(count))
    return ByteStorage(base: take(capacity) + Self.headerBytes, capacity: capacity) { base, capacity in
      MessageMemory.shared.give(base, capacity)
    }
  }

  /// Gives the whole pages within unused memory back to the system until they are written to.
  static func releasePages(at base: UnsafeMutableRawPointer, count: Int) {
    let size = Int(getpagesize())
    let skipped = -Int(bitPattern: base) & (size - 1)
    let wholeBytes = (count - skipped) / size * size
    if wholeBytes > 0 { madvise(base + skipped, wholeBytes, MADV_DONTNEED) }
  }

  /// Charges another `bytes` of `storage` to the budget as they arrive.
  func charge(_ storage: ByteStorage, _ bytes: Int) {
    Self.charged(storage.base).pointee += bytes
    MemoryBudget.received.add(bytes)
  }

  /// A copy of `message` that is charged to the budget; nil if there is no room for it. Small messages are not counted.
  func chargedCopy(of message: ByteSlice) -> ByteSlice? {
    guard message.count >= Self.pooledBytesMin else { return message }
    guard MemoryBudget.received.hasRoom(for: message.count) else { return nil }
    let copy = storage(for: message.count)
    message.withUnsafeBytes { UnsafeMutableRawBufferPointer(start: copy.base, count: $0.count).copyMemory(from: $0) }
    charge(copy, message.count)
    return ByteSlice(copy, count: message.count)
  }

  /// Frees what has not been needed for a whole `period`. Returns true if memory is left for another time.
  func trim(at now: Instant, period: Duration) -> Bool {
    state.withLock { state in
      // Every loop asks.
      if state.trimmedAt.map({ now - $0 >= period }) ?? true {
        state.trimmedAt = now
        state.idle.trim()
      }
      return state.idle.byteCount > 0
    }
  }

  private func take(_ capacity: Int) -> UnsafeMutableRawPointer {
    if let reused = state.withLock({ $0.idle.take(capacity) }) { return reused.base }
    let fresh = UnsafeMutableRawPointer.allocate(byteCount: Self.headerBytes + capacity, alignment: 64)
    Self.charged(fresh + Self.headerBytes).initialize(to: 0)
    return fresh
  }

  private func give(_ base: UnsafeMutableRawPointer, _ capacity: Int) {
    let charged = Self.charged(base)
    MemoryBudget.received.add(-charged.pointee)
    charged.pointee = 0
    let block = IdleMemory.Block(base - Self.headerBytes)
    let isKept = state.withLock { state in
      guard state.idle.byteCount + capacity <= Self.idleBytesMax else { return false }
      state.idle.keep(block, capacity)
      return true
    }
    if !isKept { block.base.deallocate() }
  }

  private static func charged(_ base: UnsafeMutableRawPointer) -> UnsafeMutablePointer<Int> {
    (base - headerBytes).assumingMemoryBound(to: Int.self)
  }

  private static func capacity(_ sizeClass: Int) -> Int {
    1 << sizeClass + (1 << sizeClass >= placeableBytesMin ? pageBytes : 0)
  }

  /// The exponent of the smallest power of two that is at least `count`.
  fileprivate static func sizeClass(_ count: Int) -> Int {
    Int.bitWidth - (count - 1).leadingZeroBitCount
  }
}

/// Memory for the small messages that a loop receives. Belongs to that loop.
final class SmallMessageMemory {
  private static let sizeClassMin = 8
  private var spares = Array(
    repeating: Spares<ByteStorage>(countMax: 256),
    count: MessageMemory.sizeClass(MessageMemory.pooledBytesMin) - sizeClassMin + 1)

  /// Memory for `count` bytes, fewer than `MessageMemory.pooledBytesMin`.
  func storage(for count: Int) -> ByteStorage {
    let size = max(MessageMemory.sizeClass(count), Self.sizeClassMin)
    let index = size - Self.sizeClassMin
    return spares[index].take(or: ByteStorage(capacity: 1 << size))
  }

  /// Frees the memory that no message refers to.
  func rest() { for index in spares.indices { spares[index].removeFree() } }
}
