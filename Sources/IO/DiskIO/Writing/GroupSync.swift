internal import Bytes
internal import Model
internal import Runtime
internal import SegmentedLog

/// Makes the writes to one folder's logs durable. Belongs to one thread.
final class GroupSync {
  /// This many checkpoints at once count as frequent, and are worth a second manifest file for each log.
  private static let frequentCount = 8
  /// How many logs have their files synced side by side. Each holds two more descriptors meanwhile.
  private static let abreastMax = 8

  /// Without it, each file is synced on its own.
  private var disk: WholeDisk?
  private var choice = SyncChoice()
  private var journal: Journal?
  /// Empty between groups.
  private var pieces: [JournalPiece] = []
  /// The number of pieces that the journal has taken since the last sync of the whole disk. It fades with each sync in place,
  /// or past small writes would slow down large ones for good.
  private var journaledCount = 0
  /// Set once a sync of the whole disk has failed. The next one would succeed, hiding what other logs have lost.
  private var failure: LogFailure?

  /// Begins to watch for failed write-backs. Call it before anything is written to the log.
  func watch(_ files: PartitionFiles) {
    if disk == nil { disk = try? files.fileSystem.openWholeDisk() }
  }

  /// Creates the journal for small writes. Call it before anything is written to the log.
  func keepJournal(_ files: PartitionFiles) {
    if journal == nil { journal = files.journals.make(on: files.fileSystem) }
  }

  /// Performs the writers' pending syncs. Small amounts go through the journal, using `memory` as its buffer.
  /// Returns how long it has taken to sync the logs' own files, if that was done.
  func finish(_ writers: [LogWriter], by memory: AlignedMemory) -> Duration? {
    if append(writers, by: memory, where: { _ in true }) { return nil }
    if areFewLarge(among: writers) {
      for writer in writers where !writer.hasSmallWrites { writer.beginSync() }
      append(writers, by: memory, where: \.hasSmallWrites)
    }
    return syncFiles(of: writers)
  }

  /// Performs the pending syncs of the writers that are meant, through the journal. Returns false if it does not take them.
  @discardableResult
  private func append(_ writers: [LogWriter], by memory: AlignedMemory, where isMeant: (LogWriter) -> Bool) -> Bool {
    defer { pieces.empty() }
    for writer in writers where writer.wantsSync && isMeant(writer) {
      guard let recent = writer.recent else { return false }
      for piece in recent { pieces.append(piece) }
    }
    guard let journal, !pieces.isEmpty, let outcome = journal.append(pieces, by: memory) else { return false }
    journaledCount += pieces.count
    for writer in writers where isMeant(writer) {
      if let file = writer.finishSync(journaled: outcome) { journal.writeBack(file, of: writer.files) }
    }
    return true
  }

  /// True if only a few writers have too much for the journal. They should not make all others sync their own files.
  private func areFewLarge(among writers: [LogWriter]) -> Bool {
    let (all, small) = (writers.count(where: \.wantsSync), writers.count(where: \.hasSmallWrites))
    return small > 1 && small < all && !choice.isTogether(all - small, besides: small + journaledFilesCount)
  }

  /// About how many files a sync of the whole disk would write back needlessly, as the journal covers them.
  private var journaledFilesCount: Int { journaledCount == 0 ? 0 : min(journaledCount, journal?.coveredCount ?? 0) }

  /// Performs the writers' pending syncs in the logs' own files. Returns how long that has taken, if there were any.
  func syncFiles(of writers: [LogWriter]) -> Duration? {
    let count = writers.count { $0.wantsSync }
    guard count > 0 else { return nil }
    let began = monotonicNow()
    let isTogether = disk != nil && choice.isTogether(count, besides: journaledFilesCount)
    journaledCount = journaledCount * 15 / 16
    let whole: Result<Void, LogFailure>? = isTogether ? syncWhole() : nil
    if !isTogether, count > 1 { for writer in writers { writer.beginSync() } }
    for writer in writers { writer.finishSync(whole) }
    let time = monotonicNow() - began
    choice.took(time, files: count, together: isTogether)
    return time
  }

  /// Takes the writers past all of their stops, to the end of their operations.
  func passAllStops(of writers: [LogWriter]) {
    while case let stopped = writers.filter({ $0.stop != nil }), !stopped.isEmpty { passStops(stopped) }
  }

  /// Takes the writers past their current stops.
  private func passStops(_ writers: [LogWriter]) {
    let syncsCount = writers.reduce(0) { $0 + ($1.stop?.syncsCount ?? 0) }
    if writers.count > 1, disk != nil, choice.isTogether(syncsCount, besides: journaledFilesCount) {
      passTogether(writers)
    } else {
      let count = writers[0].files.areCrowded ? 1 : Self.abreastMax
      for some in writers.chunks(ofCount: count) { LogWriter.passStops(abreast: Array(some)) }
    }
  }

  /// Writes all new manifests before replacing any, so that two syncs are enough for all of them.
  private func passTogether(_ writers: [LogWriter]) {
    let others = writers.filter { $0.stop?.replaces == false }
    var replacing = writers.filter { $0.stop?.replaces == true }
    replacing = replacing.filter { $0.writeManifest() }
    let written = syncWhole()
    for writer in others { writer.passStop(written) }
    let areFrequent = replacing.count >= Self.frequentCount
    replacing = replacing.filter { $0.replaceManifest(written, areFrequent: areFrequent) }
    guard !replacing.isEmpty else { return }
    let replaced = syncWhole()
    for writer in replacing { writer.passStop(replaced) }
  }

  private func syncWhole() -> Result<Void, LogFailure> {
    guard let disk else { return .failure(.closed) }
    journaledCount = 0
    if failure == nil {
      do { try disk.sync() } catch { failure = error }
    }
    return failure.map { .failure($0) } ?? .success(())
  }
}
