import Bytes
import Glibc
import Model

/// The data waiting to be sent on a stream. Messages are not copied; each has its five-byte prefix.
struct OutboundQueue {
  private struct Item {
    var prefix: (UInt8, UInt8, UInt8, UInt8, UInt8)
    var prefixCount: Int
    var head: ByteSlice
    var payload: Payload
    var count: Int { prefixCount + head.count + payload.count }
    /// The bytes in memory, not in a file.
    var heldBytes: Int { head.count + payload.countInMemory }
  }

  private var items: [Item] = []
  private var first = 0
  private var sentOfFirst = 0
  /// Of what has been sent of the current file range.
  private var checksum = CRC32C()

  /// The number of waiting bytes, including prefixes.
  private(set) var count = 0
  /// The waiting bytes that are in memory, not in files.
  private var heldBytes = 0
  /// What is charged to the budget for them: whole blocks only, so that small responses cost no access to it.
  private(set) var chargedBytes = 0
  private static let blockBytes = 4 << 10

  /// Queues a gRPC message. Its size must fit into 32 bits.
  mutating func append(message head: ByteSlice, _ payload: Payload, isCompressed: Bool) {
    let length = UInt32(head.count + payload.count)
    let prefix: (UInt8, UInt8, UInt8, UInt8, UInt8) = (
      isCompressed ? 1 : 0, UInt8(truncatingIfNeeded: length >> 24), UInt8(truncatingIfNeeded: length >> 16),
      UInt8(truncatingIfNeeded: length >> 8), UInt8(truncatingIfNeeded: length)
    )
    guard case .pieces(let pieces) = payload else {
      return append(Item(prefix: prefix, prefixCount: 5, head: head, payload: payload))
    }
    append(Item(prefix: prefix, prefixCount: 5, head: head, payload: .none))
    for piece in pieces { append(raw: piece) }
  }

  /// Queues raw bytes without gRPC framing.
  mutating func append(raw bytes: ByteSlice) {
    guard !bytes.isEmpty else { return }
    append(Item(prefix: (0, 0, 0, 0, 0), prefixCount: 0, head: bytes, payload: .none))
  }

  private mutating func append(_ item: consuming Item) {
    hold(item.heldBytes)
    count += item.count
    items.append(item)
  }

  private mutating func hold(_ bytes: Int) {
    heldBytes += bytes
    let due = heldBytes / Self.blockBytes * Self.blockBytes
    guard due != chargedBytes else { return }
    MemoryBudget.queued.add(due - chargedBytes)
    chargedBytes = due
  }

  /// True if some of the data is in a file that no longer has a name.
  var holdsRemovedFile: Bool {
    items[first...].contains { item in
      guard case .file(let range) = item.payload else { return false }
      var status = stat()
      return range.file.withDescriptor { fstat($0, &status) } == 0 && status.st_nlink == 0
    }
  }

  /// Discards everything.
  mutating func removeAll() {
    guard count > 0 else { return }
    hold(-heldBytes)
    items.removeAll(keepingCapacity: true)
    first = 0
    sentOfFirst = 0
    count = 0
  }

  /// Moves the next `wanted` bytes to `target`. There must be that many. Returns false if a file could not be read
  /// or has changed.
  ///
  /// If `target` lies in `staging`, that borrows large pieces instead.
  mutating func move(_ wanted: Int, to target: UnsafeMutableRawPointer, in staging: StagingBuffer?) -> Bool {
    var target = target
    var left = wanted
    while left > 0 {
      let moved = Self.copy(items[first], from: sentOfFirst, atMost: left, to: target, in: staging, &checksum)
      guard moved > 0 else { return false }
      target += moved
      left -= moved
      count -= moved
      sentOfFirst += moved
      if sentOfFirst == items[first].count { dropFirst() }
    }
    return true
  }

  private mutating func dropFirst() {
    hold(-items[first].heldBytes)
    sentOfFirst = 0
    first += 1
    if first == items.count {
      items.removeAll(keepingCapacity: true)
      first = 0
    } else {
      items[first - 1].head = .empty
      items[first - 1].payload = .none
      compact()
    }
  }

  private mutating func compact() {
    guard first >= 64, first * 2 >= items.count else { return }
    items.removeFirst(first)
    first = 0
  }

  /// Copies a contiguous part of an item. Returns 0 if a file could not be read or has changed.
  private static func copy(
    _ item: borrowing Item, from start: Int, atMost limit: Int, to target: UnsafeMutableRawPointer,
    in staging: StagingBuffer?, _ checksum: inout CRC32C
  ) -> Int {
    if start < item.prefixCount {
      let count = min(item.prefixCount - start, limit)
      withUnsafeBytes(of: item.prefix) { target.copyMemory(from: $0.baseAddress! + start, byteCount: count) }
      return count
    }
    let inHead = start - item.prefixCount
    if inHead < item.head.count {
      let count = min(item.head.count - inHead, limit)
      if let staging, count >= StagingBuffer.recordBytes {
        staging.put(item.head[inHead..<inHead + count], at: target)
      } else {
        item.head.withUnsafeBytes { target.copyMemory(from: $0.baseAddress! + inHead, byteCount: count) }
      }
      return count
    }
    let inPayload = inHead - item.head.count
    let count = min(item.payload.count - inPayload, limit)
    switch item.payload {
    case .bytes(let slice):
      let part = slice[inPayload..<inPayload + count]
      if let staging { staging.put(part, at: target) } else { part.copy(to: target) }
      return count
    case .pieces: preconditionFailure("each piece has an item of its own")
    case .file(let range):
      guard read(range, from: inPayload, count: count, to: target) else { return 0 }
      guard let expected = range.checksum else { return count }
      if inPayload == 0 { checksum = CRC32C() }
      checksum.update(UnsafeRawBufferPointer(start: target, count: count))
      // Without its last bytes, a message is never delivered.
      return inPayload + count < range.count || checksum.value == expected ? count : 0
    }
  }

  private static func read(_ range: FileRange, from start: Int, count: Int, to target: UnsafeMutableRawPointer) -> Bool
  {
    var done = 0
    while done < count {
      let result = range.file.withDescriptor {
        pread($0, target + done, count - done, off_t(range.offset + start + done))
      }
      if result < 0 && errno == EINTR { continue }
      guard result > 0 else { return false }
      done += result
    }
    return true
  }
}
