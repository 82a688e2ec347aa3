import Bytes

/// Assembles the messages of a stream, each directly in its own memory.
struct MessageAssembler {
  /// How a large message gets its memory.
  enum MemoryRule {
    /// At once, and outside the process's budgets.
    case uncounted
    /// At once, if the budget has room.
    case counted
    /// Likewise, but only as it arrives, until `takeMemory` is called.
    case countedInTurn
  }

  /// Outgrown memory below this size is not worth a system call.
  private static let releasedBytesMin = 16 << 10

  private var prefix: UInt64 = 0
  private var prefixCount = 0
  private var length = 0
  private var filled = 0
  /// The memory of the current message.
  private var storage: ByteStorage?
  /// How much of the message that memory can hold.
  private var capacity = 0
  /// Where the message starts in that memory.
  private var start = 0
  /// True if the current message is charged to `MemoryBudget.received`.
  private var isCounted = false
  /// What the current message adds to `MemoryBudget.announced`.
  private var announcedBytes = 0
  private let small: SmallMessageMemory

  init(_ small: SmallMessageMemory = SmallMessageMemory()) { self.small = small }

  /// True between messages, where a stream may end.
  var isAtBoundary: Bool { prefixCount == 0 }

  /// How much of the current message has arrived; 0 between messages.
  var arrivedBytes: Int { prefixCount == 5 ? filled : 0 }

  /// How much of the current message has not arrived yet; 0 until its size is known.
  var missingBytes: Int { prefixCount == 5 ? length - filled : 0 }

  /// The size of the current message; 0 between messages, and if it is too small to count against the budget.
  var bytesOfLargeMessage: Int { missingBytes > 0 && length >= MessageMemory.pooledBytesMin ? length : 0 }

  /// The result of processing received bytes.
  enum Step {
    /// All bytes were used, but the message is incomplete.
    case needsMore
    /// A message is complete. The remaining bytes belong to the next one.
    case message(ByteSlice, isCompressed: Bool)
    /// The message was refused.
    case refused(MessageRefusal)
  }

  /// Discards the incomplete message.
  mutating func reset() {
    prefixCount = 0
    prefix = 0
    storage = nil
    if announcedBytes > 0 { MemoryBudget.announced.add(-exchange(&announcedBytes, with: 0)) }
  }

  /// Where to put the message's next bytes, at most `limit`; nil between messages. Anything written there must be
  /// passed to the next call of `take`.
  func room(atMost limit: Int) -> UnsafeMutableRawBufferPointer? {
    guard prefixCount == 5, let storage else { return nil }
    return UnsafeMutableRawBufferPointer(start: storage.base + start + filled, count: min(limit, capacity - filled))
  }

  /// Consumes as much as possible from the front of `bytes`. Checks the size before allocating memory, and the budget
  /// again as data arrives, because many messages may have started at the same time. `memory` and `handler` are
  /// evaluated only when a large message begins.
  mutating func take(
    _ bytes: inout UnsafeRawBufferPointer, messageBytesMax: Int, memory: @autoclosure () -> MemoryRule = .counted,
    for handler: @autoclosure () -> (any HTTP2StreamHandler)? = nil
  ) -> Step {
    if prefixCount < 5 {
      while prefixCount < 5 {
        guard let byte = bytes.first else { return .needsMore }
        prefix = prefix << 8 | UInt64(byte)
        prefixCount += 1
        bytes = UnsafeRawBufferPointer(rebasing: bytes.dropFirst())
      }
      if let refusal = begin(messageBytesMax, memory) { return .refused(refusal) }
      if capacity >= MessageMemory.placeableBytesMin, let storage,
        let offset = handler()?.pageOffset(forMessageStarting: bytes)
      {
        start = (offset &- Int(bitPattern: storage.base)) & (MessageMemory.pageBytes - 1)
      }
    }
    let count = min(length - filled, bytes.count)
    if filled + count > capacity { grow(to: min(max(filled + count, 2 * capacity), length)) }
    if count > 0, let base = storage?.base, let source = bytes.baseAddress {
      let place = base + start + filled
      if source != UnsafeRawPointer(place) { place.copyMemory(from: source, byteCount: count) }
      if isCounted, let storage {
        guard MemoryBudget.received.hasRoom(for: count) else { return .refused(.overBudget(announced: length)) }
        MessageMemory.shared.charge(storage, count)
      }
      filled += count
      bytes = UnsafeRawBufferPointer(rebasing: bytes[count...])
    }
    guard filled == length else { return .needsMore }
    let message =
      if let storage = storage.take() { ByteSlice(storage, offset: start, count: length) } else { ByteSlice() }
    let isCompressed = prefix >> 32 == 1
    reset()
    return .message(message, isCompressed: isCompressed)
  }

  /// Moves the beginning of a message to memory for all of it, unless it is there already.
  mutating func takeMemory() { if capacity < length { grow(to: length) } }

  private mutating func grow(to bytes: Int) {
    guard let beginning = storage else { return }
    let larger = countedStorage(bytes)
    larger.base.copyMemory(from: beginning.base, byteCount: filled)
    MessageMemory.shared.charge(larger, filled)
    // Pool and allocator would keep tens of megabytes in sizes that only a burst needs.
    if capacity >= Self.releasedBytesMin { MessageMemory.releasePages(at: beginning.base, count: beginning.capacity) }
    (storage, capacity) = (larger, bytes)
  }

  private mutating func begin(_ messageBytesMax: Int, _ rule: () -> MemoryRule) -> MessageRefusal? {
    let flag = prefix >> 32
    length = Int(prefix & 0xffff_ffff)
    (start, filled, capacity, isCounted) = (0, 0, length, false)
    guard flag <= 1 else { return .malformed("a message begins with flag \(flag); only 0 and 1 exist") }
    guard length <= messageBytesMax else { return .tooLarge(announced: length, limit: messageBytesMax) }
    guard length >= MessageMemory.pooledBytesMin else {
      if length > 0 { storage = small.storage(for: length) }
      return nil
    }
    let memory = rule()
    isCounted = memory != .uncounted
    guard !isCounted || MemoryBudget.received.hasRoom(for: length) else { return .overBudget(announced: length) }
    if memory == .countedInTurn { capacity = min(length, StreamTurns.narrowBytes) }
    storage = isCounted ? countedStorage(capacity) : MessageMemory.shared.storage(for: length)
    return nil
  }

  /// Memory for the message's first `bytes`. That for all of it counts as announced until `reset`.
  private mutating func countedStorage(_ bytes: Int) -> ByteStorage {
    let memory = MessageMemory.shared.storage(for: bytes)
    guard bytes == length else { return memory }
    if MemoryBudget.announced.pressure >= .high { MessageMemory.releasePages(at: memory.base, count: memory.capacity) }
    announcedBytes = length
    MemoryBudget.announced.add(length)
    return memory
  }
}
