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
    for name in names { try replay("\(folder)/\(name)", in: folder) }
    try SystemCalls.syncDisk(descriptor, folder: folder)
    for name in names where unlink("\(folder)/\(name)") != 0 {
      throw SystemCalls.failure("removing", "\(folder)/\(name)")
    }
    try SystemCalls.syncFolder(folder)
  }

  private static func replay(_ path: String, in folder: String) throws(LogFailure) {
    guard let bytes = try SystemCalls.contents(path, bytesMax: 1 << 30) else { return }
    let outcome = bytes.withUnsafeBytes { bytes in
      Result { () throws(LogFailure) in try replay(bytes, in: folder) }
    }
    try outcome.get()
  }

  private static func replay(_ bytes: UnsafeRawBufferPointer, in folder: String) throws(LogFailure) {
    guard let epoch = JournalGroup.claimedEpoch(bytes) else { return }
    let isHeadLost = !JournalGroup.hasHead(bytes)
    var position = 0
    var intactEnd = 0
    var hasRotted = false
    while position < bytes.count {
      let rest = bytes.part(position..<bytes.count)
      let group = JournalGroup(rest)
      // Only the last group can be unfinished. Epochs are random, so one that is nearly the same has rotted itself.
      if let group, position > intactEnd, isHeadLost || (group.epoch ^ epoch).nonzeroBitCount <= 8 { hasRotted = true }
      // A sector of zeros names epoch 0, and so can a record that poses as a group.
      guard let group, group.epoch == epoch, epoch != 0 else {
        position += JournalGroup.blockBytes
        continue
      }
      for piece in group.pieces {
        try write(rest.part(piece.bytes), piece.place, piece.position, in: folder, isAfterGap: hasRotted)
      }
      position += group.size
      intactEnd = position
    }
    if hasRotted { close(try SystemCalls.open("\(folder)/\(LogFolder.lostWritesName)", flags: O_CREAT)) }
  }

  private static func write(
    _ bytes: UnsafeRawBufferPointer, _ place: JournalPlace, _ position: Int, in folder: String, isAfterGap: Bool
  ) throws(LogFailure) {
    let path = "\(folder)/\(place.partition)/\(LogFile.records(place.segment).name)"
    // The file has since been deleted, with its log or by retention.
    guard let size = try SystemCalls.size(path) else { return }
    // A log with a hole could not be opened at all.
    guard !isAfterGap || position <= size else { return }
    let descriptor = try SystemCalls.open(path, flags: 0)
    defer { close(descriptor) }
    try SystemCalls.write(descriptor, bytes, at: position, file: path)
  }
}
