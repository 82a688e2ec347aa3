public import Model
public import SegmentedLog

/// The folder of one log on a disk that loses unsynced data, tears writes at sector boundaries and can be full.
public final class SimulatedDisk: RecoveryStorage {
  /// A file: the content that a reader sees, and how it differs from what is certain to survive a power failure.
  public struct File {
    /// The content that a reader sees.
    public var current: [UInt8]
    /// The length that is certain to survive a power failure.
    fileprivate var durableCount: Int
    /// The durable bytes that unsynced writes and truncations have replaced, oldest first.
    fileprivate var overwritten: [(position: Int, bytes: ArraySlice<UInt8>)] = []
    /// The content on the disk where it differs from `current` because a sync has failed. Later syncs do not repair it.
    fileprivate var lacking: [UInt8]?

    fileprivate init(durable: [UInt8] = []) {
      current = durable
      durableCount = durable.count
    }

    fileprivate var isDurable: Bool { durableCount == current.count && overwritten.isEmpty && lacking == nil }

    fileprivate mutating func makeDurable() {
      durableCount = current.count
      overwritten = []
      if lacking == current { lacking = nil }
    }

    /// Handles a failed sync: unsynced data never becomes durable, though readers see it and later syncs succeed.
    fileprivate mutating func giveUpUnsynced() {
      guard !isDurable else { return }
      lacking = lacking ?? durable
      makeDurable()
    }

    /// Makes readers see the disk's content, with zeros up to the length that memory shows.
    fileprivate mutating func invalidateCache() {
      makeDurable()
      guard let lacking else { return }
      let missing = max(0, current.count - lacking.count)
      current = lacking.prefix(current.count) + [UInt8](repeating: 0, count: missing)
      self.lacking = current + lacking.dropFirst(current.count)
      makeDurable()
    }

    /// Truncates the file. The truncation may not survive a power failure before the next sync.
    fileprivate mutating func truncate(to size: Int) {
      if current.count > size {
        remember(size..<current.count)
        current.removeLast(current.count - size)
      }
      lacking = lacking.map { Array($0.prefix(size)) }
    }

    /// Saves the durable bytes in a range that is about to change.
    fileprivate mutating func remember(_ range: Range<Int>) {
      let kept = range.clamped(to: 0..<min(durableCount, current.count))
      if !kept.isEmpty { overwritten.append((kept.lowerBound, current[kept])) }
    }

    /// The content that is certain to survive a power failure.
    fileprivate var durable: [UInt8] {
      var content = Array(current.prefix(durableCount))
      content += [UInt8](repeating: 0, count: durableCount - content.count)
      for (position, bytes) in overwritten.reversed() {
        content.replaceSubrange(position..<position + bytes.count, with: bytes)
      }
      return content
    }
  }

  /// The files as a reader sees them. Creations and removals are durable only after the folder's next sync.
  public var files: [String: File] = [:]
  /// New files that may be missing after a power failure.
  private var newNames: Set<String> = []
  /// Removed files that may reappear after a power failure.
  private var removed: [String: File] = [:]
  /// The disk's capacity in bytes.
  public var bytesMax = Int.max
  /// How many syncs succeed before the next one fails; nil if none will fail.
  public var failingSync: Int?
  /// How many sectors power failures have left half written.
  public private(set) var sectorsTorn = 0
  /// The original bytes of batches in which bits have flipped, by position.
  private(set) var spoiled: [LogPosition: [UInt8]] = [:]
  /// True if bits have flipped in data that cannot be rebuilt: batches or the manifest.
  private(set) var isSpoiled = false
  /// True if the last write to the file of epochs has failed.
  private(set) var mayHaveTornEpochs = false
  /// True if these files have been put aside or unmounted, so that their broker may have held more in another copy.
  var mayBeOutdated = false

  /// The unit of writes in a power failure, in bytes. A torn sector keeps its beginning, in multiples of `sectorPiece`.
  public static let sector = 512
  static let sectorPiece = 16

  /// Creates an empty disk.
  public init() {}

  /// The names of all files.
  public func fileNames() -> [String] { files.keys.sorted() }

  /// The size of a file in bytes; nil if it does not exist.
  public func size(of file: LogFile) -> Int? { files[file.name]?.current.count }

  /// Reads a file's content as it appears in memory.
  public func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure)
    -> Int
  {
    guard let content = files[file.name]?.current else {
      throw .disk(operation: "opening", file: file.name, code: 2, message: "No such file or directory")
    }
    guard position < content.count else { return 0 }
    let count = min(buffer.count, content.count - position)
    content.withUnsafeBytes {
      buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[position..<position + count]))
    }
    return count
  }

  /// Discards cached content that is not on the disk.
  public func invalidateCache(_ file: LogFile, from position: Int) { files[file.name]?.invalidateCache() }

  /// The size of all files in bytes.
  public var usedBytes: Int { files.values.reduce(0) { $0 + $1.current.count } }

  func write(_ name: String, at position: Int, _ bytes: [UInt8]) throws(LogFailure) {
    guard let size = files[name]?.current.count else { fatalError("a write to \(name), which is not there") }
    var written = bytes.count
    if bytesMax < .max {
      let growth = max(0, position + bytes.count - size)
      written = max(0, bytes.count - max(0, growth - max(0, bytesMax - usedBytes)))
    }
    files[name]?.write(bytes.prefix(written), at: position)
    if !spoiled.isEmpty { forgetSpoiled(in: name, from: position) }
    guard written == bytes.count else { throw .diskFull(operation: "writing", file: name) }
  }

  func sync(_ name: String) throws(LogFailure) {
    if let left = failingSync {
      failingSync = left > 0 ? left - 1 : nil
      if left == 0 {
        files[name]?.giveUpUnsynced()
        throw .disk(operation: "syncing", file: name, code: 5, message: "Input/output error")
      }
    }
    files[name]?.makeDurable()
  }

  func create(_ name: String) {
    if files[name] == nil {
      newNames.insert(name)
      files[name] = File()
    } else {
      files[name]?.truncate(to: 0)
    }
  }

  func truncate(_ name: String, to size: Int) throws(LogFailure) {
    guard files[name] != nil else { return create(name) }
    files[name]?.truncate(to: size)
    try sync(name)
  }

  func replace(_ name: String, _ bytes: [UInt8]) throws(LogFailure) {
    guard bytesMax == .max || usedBytes + bytes.count <= bytesMax else {
      throw .diskFull(operation: "writing", file: name)
    }
    files[name] = File(durable: bytes)
    if name == LogFile.manifest.name, spoiled.isEmpty { isSpoiled = false }
    syncFolder()
  }

  func remove(_ name: String) {
    guard let file = files.removeValue(forKey: name) else { return }
    if newNames.remove(name) == nil { removed[name] = file }
  }

  /// Makes the list of files durable.
  public func syncFolder() {
    newNames = []
    removed = [:]
  }

  /// Simulates a power failure: each unsynced sector may be kept, lost or torn. Returns true if bytes were lost that a
  /// reader could see.
  @discardableResult
  public func losePower(using random: inout Seeded) -> Bool {
    // The list of files is either the one of the last sync or the current one.
    if Bool.random(using: &random) {
      for name in newNames.sorted() { files[name] = nil }
      for (name, file) in removed { files[name] = file }
    }
    syncFolder()
    var hasLost = false
    for name in files.keys.sorted() {
      guard let file = files[name], !file.isDurable else { continue }
      let survivor = file.afterLossOfPower(using: &random, torn: &sectorsTorn)
      hasLost = hasLost || survivor != file.current
      files[name] = File(durable: survivor)
    }
    return hasLost
  }

  /// Flips one bit in a file. Returns false if the file is missing or empty.
  func flip(_ file: LogFile, using random: inout Seeded) -> Bool {
    guard let count = files[file.name]?.current.count, count > 0 else { return false }
    flipBit(in: file, within: 0..<count, using: &random)
    if file == .manifest { isSpoiled = true }
    return true
  }

  /// Flips one bit of a batch, half of the time within its first 16 bytes, which its checksum does not cover. Returns
  /// false if the file does not contain the whole batch.
  func spoil(_ batch: [UInt8], at place: LogPosition, using random: inout Seeded) -> Bool {
    let file = LogFile.records(place.segment)
    let range = place.position..<place.position + batch.count
    guard let content = files[file.name]?.current, range.upperBound <= content.count,
      content[range].elementsEqual(batch)
    else { return false }
    flipBit(in: file, within: random.chance(0.5) ? range.prefix(16) : range, using: &random)
    spoiled[place] = batch
    isSpoiled = true
    return true
  }

  /// Forgets flipped bits that have been overwritten.
  private func forgetSpoiled(in name: String, from position: Int) {
    spoiled = spoiled.filter { LogFile.records($0.key.segment).name != name || $0.key.position < position }
  }

  private func flipBit(in file: LogFile, within range: Range<Int>, using random: inout Seeded) {
    let position = Int.random(in: range, using: &random)
    files[file.name]?.current[position] ^= 1 << UInt8.random(in: 0..<8, using: &random)
  }

  /// Performs one effect of a log; `bytes` is the content of a write.
  public func perform(_ effect: LogEffect, bytes: [UInt8] = []) throws(LogFailure) -> LogEvent? {
    switch effect {
    case .write(let at, let end):
      try write(LogFile.records(at.segment).name, at: at.position, bytes)
      return .written(end)
    case .writeIndex(let file, let position, let bytes):
      try write(file.name, at: position, bytes)
    case .sync(let through, let indexes):
      for file in indexes ? LogFile.segment(through.segment) : [.records(through.segment)] { try sync(file.name) }
      return .synced(through)
    case .createSegment(let base):
      for file in LogFile.segment(base) { create(file.name) }
    case .replaceManifest(let checkpoint, let bytes):
      try replace(LogFile.manifest.name, bytes)
      return .checkpointed(checkpoint)
    case .replaceIndex(let file, let bytes):
      try replace(file.name, bytes)
    case .writeEpochs(let bytes):
      if size(of: .epochs) == nil { create(LogFile.epochs.name) }
      mayHaveTornEpochs = true
      try write(LogFile.epochs.name, at: 0, bytes)
      try sync([.epochs])
      mayHaveTornEpochs = false
    case .truncate(let file, let size):
      try truncate(file.name, to: size)
    case .releaseReserve: break
    case .removeSegments(let bases):
      for base in bases { for file in LogFile.segment(base) { remove(file.name) } }
      return .removed(bases)
    }
    return nil
  }
}

extension SimulatedDisk: CompactionStorage {
  /// Creates an empty file.
  public func create(_ file: LogFile) throws(LogFailure) { create(file.name) }

  /// Writes to a file that a cleaning creates.
  public func write(_ bytes: UnsafeRawBufferPointer, to file: LogFile, at position: Int) throws(LogFailure) {
    try write(file.name, at: position, Array(bytes))
  }

  /// Syncs the files and the list of files.
  public func sync(_ files: [LogFile]) throws(LogFailure) {
    for file in files { try sync(file.name) }
    syncFolder()
  }
}

extension SimulatedDisk.File {
  fileprivate mutating func write(_ bytes: ArraySlice<UInt8>, at position: Int) {
    if let onDisk = lacking {
      let missing = max(0, position + bytes.count - onDisk.count)
      lacking = onDisk + [UInt8](repeating: 0, count: missing)
      lacking?.replaceSubrange(position..<position + bytes.count, with: bytes)
    }
    if current.count < position { current += [UInt8](repeating: 0, count: position - current.count) }
    let overlap = min(bytes.count, current.count - position)
    if overlap > 0 {
      remember(position..<position + overlap)
      current.replaceSubrange(position..<position + overlap, with: bytes.prefix(overlap))
    }
    current += bytes.dropFirst(overlap)
  }

  /// The content after a power failure: each unsynced sector is kept, lost or torn, and the file's length may be the
  /// old one, the new one or any between.
  fileprivate func afterLossOfPower(using random: inout Seeded, torn: inout Int) -> [UInt8] {
    if let lacking { return lacking }
    let durable = durable
    let longest = max(durable.count, current.count)
    let shortest = min(durable.count, current.count)
    let middle = Int.random(in: shortest...longest, using: &random)
    let size = [durable.count, current.count, middle][Int.random(in: 0..<3, using: &random)]
    var content = Array((durable + [UInt8](repeating: 0, count: max(0, size - durable.count))).prefix(size))
    // Sectors before the first change are identical in both versions.
    let changedFrom = min(durable.count, overwritten.map(\.position).min() ?? durable.count)
    let sector = SimulatedDisk.sector
    for start in stride(from: changedFrom / sector * sector, to: size, by: sector) {
      var end = min(start + sector, size, current.count)
      switch Int.random(in: 0..<8, using: &random) {
      case 0, 1: continue
      case 2, 3:
        let pieces = (end - start) / SimulatedDisk.sectorPiece
        guard pieces > 1 else { continue }
        end = start + Int.random(in: 1..<pieces, using: &random) * SimulatedDisk.sectorPiece
        torn += 1
      default: break
      }
      if end > start { content.replaceSubrange(start..<end, with: current[start..<end]) }
    }
    return content
  }
}
