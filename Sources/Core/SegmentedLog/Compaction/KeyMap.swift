internal import Model

/// The last offset of each key in part of a log, in a hash table of limited size.
///
/// It uses open addressing with 20-byte slots: the key's hash, and its offset relative to the part's start, plus one.
/// A part with too many keys is compacted in several passes. Often its records share few keys, so a large table begins
/// with a sixteenth of its memory, and moves to the rest when that is full.
final class KeyMap {
  static let slotBytes = 20
  /// Up to this many slots are taken at once.
  private static let slotsAtOnceMax = (4 << 20) / slotBytes
  /// The first offset of the part.
  let start: Offset
  /// The maximum number of distinct keys.
  let countMax: Int
  private(set) var count = 0
  private var slotsCount: Int
  private let slotsMax: Int
  private var memory: UnsafeMutableRawPointer
  private let secret: KeySecret

  /// Creates a map for offsets from `start` on, with space for `keysMax` keys or as many as fit into `bytesMax`.
  init(start: Offset, keysMax: Int, bytesMax: Int, secret: KeySecret) {
    self.start = start
    self.secret = secret
    let wanted = min(keysMax, 1 << 40) / 4 * 5 + 16
    let allowed = max(16, bytesMax / Self.slotBytes)
    let first = min(wanted, allowed) > Self.slotsAtOnceMax ? min(wanted, allowed) / 16 : 0
    slotsMax = min(wanted, allowed - first)
    slotsCount = first > 0 ? first : slotsMax
    countMax = Self.keysCount(in: slotsMax)
    memory = Self.allocate(slotsCount)
  }

  deinit { memory.deallocate() }

  /// The size of the table.
  var sizeInBytes: Int { slotsCount * Self.slotBytes }

  /// Sets the last offset of `key`, which must be higher than all offsets before. Returns false if there is no space.
  func put(_ key: UnsafeRawBufferPointer, at offset: Offset) -> Bool {
    guard let distance = UInt32(exactly: offset - start), distance < .max else { return false }
    let hash = KeyHash(key, secret)
    var slot = slot(of: hash)
    if slot.loadUnaligned(fromByteOffset: 16, as: UInt32.self) == 0 {
      guard count < countMax else { return false }
      if count == Self.keysCount(in: slotsCount) {
        grow()
        slot = self.slot(of: hash)
      }
      count += 1
      slot.storeBytes(of: hash.low, as: UInt64.self)
      slot.storeBytes(of: hash.high, toByteOffset: 8, as: UInt64.self)
    }
    slot.storeBytes(of: distance + 1, toByteOffset: 16, as: UInt32.self)
    return true
  }

  /// The last offset of `key`; nil if the part does not contain it.
  func offset(of key: UnsafeRawBufferPointer) -> Offset? {
    let distance = slot(of: KeyHash(key, secret)).loadUnaligned(fromByteOffset: 16, as: UInt32.self)
    return distance == 0 ? nil : start + Int64(distance - 1)
  }

  /// A fifth of the slots stays empty, so that probes stay short.
  private static func keysCount(in slotsCount: Int) -> Int { slotsCount / 5 * 4 }

  private static func allocate(_ slotsCount: Int) -> UnsafeMutableRawPointer {
    let memory = UnsafeMutableRawPointer.allocate(byteCount: slotsCount * slotBytes, alignment: 8)
    memory.initializeMemory(as: UInt8.self, repeating: 0, count: slotsCount * slotBytes)
    return memory
  }

  private func grow() {
    let (old, oldCount) = (memory, slotsCount)
    defer { old.deallocate() }
    (memory, slotsCount) = (Self.allocate(slotsMax), slotsMax)
    for index in 0..<oldCount {
      let entry = old + index * Self.slotBytes
      guard entry.loadUnaligned(fromByteOffset: 16, as: UInt32.self) != 0 else { continue }
      let hash = KeyHash(
        low: entry.loadUnaligned(as: UInt64.self), high: entry.loadUnaligned(fromByteOffset: 8, as: UInt64.self))
      slot(of: hash).copyMemory(from: entry, byteCount: Self.slotBytes)
    }
  }

  /// The key's slot, or the empty slot to insert it into.
  @inline(__always)
  private func slot(of hash: KeyHash) -> UnsafeMutableRawPointer {
    var index = Int(hash.high.multipliedFullWidth(by: UInt64(slotsCount)).high)
    while true {
      let slot = memory + index * Self.slotBytes
      if slot.loadUnaligned(fromByteOffset: 16, as: UInt32.self) == 0 { return slot }
      if slot.loadUnaligned(as: UInt64.self) == hash.low,
        slot.loadUnaligned(fromByteOffset: 8, as: UInt64.self) == hash.high
      {
        return slot
      }
      index += 1
      if index == slotsCount { index = 0 }
    }
  }
}
