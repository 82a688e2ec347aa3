internal import Bytes
internal import Glibc
internal import RecordBatch
internal import SegmentedLog

/// Restores writes that a process had journaled but not yet synced in the logs themselves.
enum JournalReplay {
  /// The prefix of all journal file names.
  static let prefix = "journal-"

  static func hasNotedLoss(in folder: String) -> Bool { access("\(folder)/\(LogFolder.lostWritesName)", F_OK) == 0 }

  /// If this fails or does not last, the loss is only reported once more.
  static func forgetLoss(in folder: String) { unlink("\(folder)/\(LogFolder.lostWritesName)") }

  /// Writes the contents of the journals to the logs in `folder`, syncs them, and deletes the journals.
  static func run(in folder: String) throws(LogFailure) {
    let names = try SystemCalls.names(in: folder).filter { $0.hasPrefix(prefix) }
    guard !names.isEmpty else { return }
    // Opened before anything is written, because the kernel reports a failed write-back once per descriptor.
    let descriptor = try SystemCalls.openFolder(folder)
    defer { close(descriptor) }
    try replay(names.map { "\(folder)/\($0)" }, in: folder)
    try SystemCalls.syncDisk(descriptor, folder: folder)
    for name in names where unlink("\(folder)/\(name)") != 0 {
      throw SystemCalls.failure("removing", "\(folder)/\(name)")
    }
    try SystemCalls.syncFolder(folder)
  }

  /// Receives the bytes of a piece, its file, and its position there.
  private typealias Visitor = (UnsafeRawBufferPointer, JournalPlace, Int) throws(LogFailure) -> Void

  private static func replay(_ paths: [String], in folder: String) throws(LogFailure) {
    var (hasRotted, hasSkipped) = (false, false)
    func replayAll() throws(LogFailure) {
      hasSkipped = false
      for path in paths {
        let isRotten = try forEachPiece(in: path) { bytes, place, position throws(LogFailure) in
          if try !write(bytes, place, position, in: folder) { hasSkipped = true }
        }
        hasRotted = hasRotted || isRotten
      }
    }
    try replayAll()
    // A log may have pieces in both files of a journal, and nothing says which is older.
    if hasSkipped { try replayAll() }
    // A piece that still finds no place proves that synced bytes before it are gone.
    if hasRotted || hasSkipped { close(try SystemCalls.open("\(folder)/\(LogFolder.lostWritesName)", flags: O_CREAT)) }
  }

  /// Visits the pieces of a file's intact groups. Returns true if other groups have rotted.
  private static func forEachPiece(in path: String, _ visit: Visitor) throws(LogFailure) -> Bool {
    guard let bytes = try SystemCalls.contents(path, bytesMax: 1 << 30) else { return false }
    let outcome = bytes.withUnsafeBytes { bytes in
      Result { () throws(LogFailure) in try forEachPiece(in: bytes, visit) }
    }
    return try outcome.get()
  }

  private static func forEachPiece(in bytes: UnsafeRawBufferPointer, _ visit: Visitor) throws(LogFailure) -> Bool {
    guard var epoch = JournalGroup.claimedEpoch(bytes) else { return false }
    let isHeadLost = !JournalGroup.hasHead(bytes)
    var position = 0
    var intactEnd = 0
    var hasRotted = false
    while position < bytes.count {
      let rest = bytes.part(position..<bytes.count)
      let group = JournalGroup(rest)
      // Only the last group can be unfinished. Epochs are random, so one that is nearly the same has rotted itself.
      if let group, position > intactEnd, isHeadLost || (group.epoch ^ epoch).nonzeroBitCount <= 8 { hasRotted = true }
      // The bit that has spoiled the first group may be one of its epoch.
      if let group, intactEnd == 0, epoch != 0, (group.epoch ^ epoch).nonzeroBitCount == 1 { epoch = group.epoch }
      // A sector of zeros names epoch 0, and so can a record that poses as a group.
      guard let group, group.epoch == epoch, epoch != 0 else {
        position += JournalGroup.blockBytes
        continue
      }
      for piece in group.pieces { try visit(rest.part(piece.bytes), piece.place, piece.position) }
      position += group.size
      intactEnd = position
    }
    return hasRotted
  }

  /// Returns false if the piece would leave a hole, with which the log could not be opened at all.
  private static func write(
    _ bytes: UnsafeRawBufferPointer, _ place: JournalPlace, _ position: Int, in folder: String
  ) throws(LogFailure) -> Bool {
    let path = "\(folder)/\(place.partition)/\(LogFile.records(place.segment).name)"
    // The file has since been deleted, with its log or by retention.
    guard let size = try SystemCalls.size(path) else { return true }
    guard position <= size else { return false }
    let descriptor = try SystemCalls.open(path, flags: 0)
    defer { close(descriptor) }
    try SystemCalls.write(descriptor, bytes, at: position, file: path)
    return true
  }
}
