internal import Bytes
internal import Glibc
internal import RecordBatch
internal import SegmentedLog

/// Restores writes that a process had journaled but not yet synced in the logs themselves.
struct JournalReplay {
  /// The prefix of all journal file names.
  static let prefix = "journal-"

  private let folder: String
  private let paths: [String]
  /// Without it, each file is synced on its own.
  private let disk: WholeDisk?

  /// Writes the contents of the folder's journals to its logs, syncs them, and deletes the journals.
  static func run(on fileSystem: FileSystem) throws(LogFailure) {
    let folder = fileSystem.folder
    let paths = try SystemCalls.names(in: folder).filter { $0.hasPrefix(prefix) }.map { "\(folder)/\($0)" }
    guard !paths.isEmpty else { return }
    try JournalReplay(folder: folder, paths: paths, disk: fileSystem.openWholeDisk()).restoreDurably()
    for path in paths where unlink(path) != 0 { throw SystemCalls.failure("removing", path) }
    try SystemCalls.syncFolder(folder)
  }

  private func restoreDurably() throws(LogFailure) {
    try restore()
    do { try disk?.sync() } catch {
      // The first sync also reports failures from before this process, if nobody has been told of them.
      try restore()
      try disk?.sync()
    }
  }

  /// What is wrong with a journal's file.
  private struct Findings {
    var isCorrupt = false
    /// True if a piece would have left a hole, with which its log could not be opened at all.
    var hasSkipped = false
  }

  private func restore() throws(LogFailure) {
    var findings = try paths.map(replay)
    // A log may have pieces in both files of a journal, and nothing says which is older.
    if findings.contains(where: \.hasSkipped) { findings = try paths.map(replay) }
    // A piece that still finds no place proves that synced bytes before it are gone.
    guard findings.contains(where: { $0.isCorrupt || $0.hasSkipped }) else { return }
    close(try SystemCalls.open("\(folder)/\(LogFolder.lostWritesName)", flags: O_CREAT))
  }

  /// Writes the pieces of a file's intact groups. There can be hundreds of thousands, so adjacent ones are joined.
  private func replay(_ path: String) throws(LogFailure) -> Findings {
    guard let bytes = try SystemCalls.contents(path, bytesMax: 1 << 30) else { return Findings() }
    let outcome = bytes.withUnsafeBytes { bytes in
      var runs: [JournalPlace: [Run]] = [:]
      let isCorrupt = Self.forEachPiece(in: bytes) { runs[$1, default: []].add($0, at: $2) }
      return Result { () throws(LogFailure) in
        var findings = Findings(isCorrupt: isCorrupt)
        for (place, runs) in runs where try !write(runs, to: place.path(in: folder)) { findings.hasSkipped = true }
        return findings
      }
    }
    return try outcome.get()
  }

  /// Passes the bytes of each piece, its file, and its position there to `visit`. Returns true if groups are corrupt.
  private static func forEachPiece(
    in bytes: UnsafeRawBufferPointer, _ visit: (UnsafeRawBufferPointer, JournalPlace, Int) -> Void
  ) -> Bool {
    guard var epoch = JournalGroup.claimedEpoch(bytes) else { return false }
    let isHeadLost = !JournalGroup.hasHead(bytes)
    var position = 0
    var intactEnd = 0
    var isCorrupt = false
    while position < bytes.count {
      let rest = bytes.part(position..<bytes.count)
      let group = JournalGroup(rest)
      // Only the last group can be unfinished. Epochs are random, so a near match means a corrupt epoch.
      if let group, position > intactEnd, isHeadLost || (group.epoch ^ epoch).nonzeroBitCount <= 8 { isCorrupt = true }
      // The flipped bit in the first group may be in its epoch.
      if let group, intactEnd == 0, epoch != 0, (group.epoch ^ epoch).nonzeroBitCount == 1 { epoch = group.epoch }
      // A sector of zeros names epoch 0, and so can a record that poses as a group.
      guard let group, group.epoch == epoch, epoch != 0 else {
        position += JournalGroup.blockBytes
        continue
      }
      for piece in group.pieces { visit(rest.part(piece.bytes), piece.place, piece.position) }
      position += group.size
      intactEnd = position
    }
    return isCorrupt
  }

  /// Returns false if a run has been left out, because it lies beyond the file's end.
  private func write(_ runs: [Run], to path: String) throws(LogFailure) -> Bool {
    // The file has since been deleted, with its log or by retention.
    guard var size = try SystemCalls.size(path) else { return true }
    let descriptor = try SystemCalls.open(path, flags: 0)
    defer { close(descriptor) }
    // The runs are written again or compared with the disk, and recovery checks the rest.
    SystemCalls.dismissFailedWriteBack(descriptor)
    var isComplete = true
    for run in runs {
      guard run.position <= size else {
        isComplete = false
        continue
      }
      size = max(size, run.end)
      do { try run.write(to: descriptor, file: path) } catch {
        // Btrfs needs space even to overwrite. Unless the power has failed, nothing is missing.
        guard case .diskFull = error, try run.isOnDisk(in: descriptor, file: path) else { throw error }
      }
    }
    if disk == nil { try SystemCalls.syncData(descriptor, file: path) }
    return isComplete
  }
}

/// Pieces that lie one after the other in a log's file.
private struct Run {
  let position: Int
  var bytes = WriteParts()

  var end: Int { position + bytes.count }

  func write(to descriptor: Int32, file: String) throws(LogFailure) {
    var rest = bytes
    try rest.write(descriptor, upTo: bytes.count, at: position, file: file) { _ in }
  }

  /// True if the disk itself has these bytes already. The page cache may show some that it has refused.
  func isOnDisk(in descriptor: Int32, file: String) throws(LogFailure) -> Bool {
    try SystemCalls.syncData(descriptor, file: file)
    try SystemCalls.forgetCached(descriptor, from: position, file: file)
    let found = UnsafeMutableRawBufferPointer.allocate(byteCount: bytes.count, alignment: 1)
    defer { found.deallocate() }
    guard try SystemCalls.read(descriptor, at: position, into: found, file: file) == found.count else { return false }
    var rest = bytes
    while let part = rest.take(rest.count) {
      guard found.dropLast(rest.count).suffix(part.count).elementsEqual(part) else { return false }
    }
    return true
  }
}

extension [Run] {
  fileprivate mutating func add(_ bytes: UnsafeRawBufferPointer, at position: Int) {
    if last?.end != position { append(Run(position: position)) }
    self[count - 1].bytes.append(bytes)
  }
}
