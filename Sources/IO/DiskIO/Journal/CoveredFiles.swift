internal import Bytes
internal import Glibc
internal import Model
internal import Runtime
internal import SegmentedLog

/// The log files that a replay of a journal's file would write to, and how they are made durable without holding up the journal.
///
/// A disk serves the journal's syncs only after all that it has been given before, so it is given a few files at a time.
struct CoveredFiles {
  /// A file as it was open for its first piece.
  private struct Written { weak var file: FileReference? }

  /// More files are not remembered: syncing each of them would take longer than a turn.
  private static let filesMax = 4096
  /// How many files the disk is given at a time, if each is synced.
  private static let sliceCount = 4
  /// How much it is given at a time before a sync of the whole disk.
  private static let sliceBytes = 1 << 20
  /// With less for each log, those slices would double the disk's requests, and the last sync would take nearly as long.
  private static let slicedBytesPerLogMin = 16 << 10
  /// After a longer turn, or one with such a pause, a sync of the whole disk delays too few writes to matter.
  private static let busyTurn = (lengthMax: Duration.seconds(60), pauseMax: Duration.seconds(1))

  private let began = monotonicNow()
  private(set) var places: Set<JournalPlace> = []
  /// Nil once there are too many.
  private var files: [(place: JournalPlace, written: Written)]? = []

  init(_ pieces: [JournalPiece] = []) { add(pieces) }

  mutating func add(_ pieces: [JournalPiece]) {
    for index in pieces.indices where places.insert(pieces[index].place).inserted {
      files?.append((pieces[index].place, Written(file: pieces[index].file)))
    }
    if places.count > Self.filesMax { files = nil }
  }

  /// Until when it pays to keep the files open for `syncEach`, unless more is written after `now`.
  func keptOpenUntil(writtenAt now: Instant) -> Instant {
    files == nil ? now : min(now + Self.busyTurn.pauseMax, began + Self.busyTurn.lengthMax)
  }

  /// Syncs each file while `isTime` returns true for the fraction done. Returns true if all are durable.
  ///
  /// A sync of the whole disk would also write what all logs have received since. But only that reports a failed write-back
  /// of a file that has been closed meanwhile, which the kernel may have forgotten.
  func syncEach(in folder: String, while isTime: (_ done: Double) -> Bool) throws(LogFailure) -> Bool {
    guard let files, files.allSatisfy({ $0.written.file != nil }) else { return false }
    for start in stride(from: 0, to: files.count, by: Self.sliceCount) {
      let wanted = files[start...].prefix(Self.sliceCount)
      let slice = wanted.compactMap { place, written in written.file.map { (place, $0) } }
      guard slice.count == wanted.count, isTime(Double(start) / Double(files.count)) else { return false }
      for (place, file) in slice { try SystemCalls.beginSync(file, name: place.path(in: folder)) }
      for (place, file) in slice { try SystemCalls.syncData(file, name: place.path(in: folder)) }
    }
    return true
  }

  /// Writes back `bytes` in the files, while `isWanted` is true, so that a sync of the whole disk finds less to do.
  func writeBack(_ bytes: Int, in folder: String, while isWanted: () -> Bool) throws(LogFailure) {
    guard bytes >= places.count * Self.slicedBytesPerLogMin else { return }
    let sliceCount = max(1, places.count * Self.sliceBytes / bytes)
    for (index, place) in places.enumerated() {
      guard isWanted() else { return }
      let path = place.path(in: folder)
      // The sync of the whole disk covers whatever is left out here.
      guard let descriptor = try? SystemCalls.open(path, flags: 0) else { continue }
      let file = FileReference(owning: descriptor)
      try SystemCalls.beginSync(file, name: path)
      if (index + 1).isMultiple(of: sliceCount) { try SystemCalls.syncData(file, name: path) }
    }
  }
}
