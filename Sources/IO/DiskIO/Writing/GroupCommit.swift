internal import Bytes
internal import SegmentedLog

/// Writes and syncs the handovers that have collected for a disk folder. Belongs to its writing thread.
final class GroupCommit {
  /// A write of this size is worth a system call to start writing it back, also in a group of few files.
  private static let largeBytes = 256 << 10
  /// Scattered writes are passed to the `SyncThread` in portions of this size.
  private static let portionBytes = 1 << 20

  private let memory = AlignedMemory()
  private let runs = WriteRuns()
  private let sync = GroupSync()
  private let syncThread: SyncThread
  private let reports: DiskReports
  // The lists are empty between groups.
  private var writers: [LogWriter] = []
  private var portion: [Handover] = []
  private var removed: [FileReference] = []
  private var unsent: [DiskReports.Report] = []

  init(syncThread: SyncThread, reportingTo reports: DiskReports) {
    self.syncThread = syncThread
    self.reports = reports
  }

  /// Moves the handovers of logs that wait for the `SyncThread` to the end, and returns where they begin. In one group with
  /// the others, they would hold those up.
  func putLentLast(_ handovers: inout [Handover]) -> Int {
    guard syncThread.isBusy else { return handovers.count }
    let lent = handovers.filter { syncThread.holds($0.writer) }
    handovers.removeAll { syncThread.holds($0.writer) }
    defer { handovers += lent }
    return handovers.count
  }

  /// Performs the group's operations, after which its handovers go back to the loop. Returns the files that were removed,
  /// and whether the operations of every log have ended in a failure.
  func commit(_ group: [Handover]) -> (removed: [FileReference], haveAllFailed: Bool) {
    collect(group)
    var haveAllFailed = false
    let mustSync = writers.first?.files.areTooManyUnsynced == true
    if mustSync {
      for writer in writers { writer.wantSync() }
      // Some do not wait for a sync.
      for handover in group { handover.reportsWrites = true }
    }
    let bytes = writers.reduce(0) { $0 + $1.bytesToSync }
    if !mustSync, isScattered(bytes) {
      writeAndLend(group)
    } else {
      write(bytes)
      haveAllFailed = syncAndFinish(group)
    }
    runs.endGroup()
    writers.empty()
    return (exchange(&removed, with: []), haveAllFailed)
  }

  /// Performs the operations, apart from the last writes and the sync of each log.
  private func collect(_ group: [Handover]) {
    for handover in group {
      let writer: LogWriter = handover.writer
      syncThread.takeBack(writer)
      syncThread.watch(writer.files)
      sync.watch(writer.files)
      sync.keepJournal(writer.files)
      if writer.beginGroup(runs) { writers.append(writer) }
      writer.directIOBuffer = handover.bypassesCache ? memory : nil
      writer.perform(handover.operations)
    }
    sync.passAllStops(of: writers)
    if group[0].releasesReserve { writers[0].files.reserve.refill() }
    if writers.count > 1 { for writer in writers { writer.beginReadOfLastBlock() } }
  }

  /// True if the writers have too many `bytes` for the journal, and too few each to keep the disk busy. Once the
  /// `SyncThread` is at work, groups are small because this thread no longer waits.
  private func isScattered(_ bytes: Int) -> Bool {
    guard bytes < writers.count * Self.largeBytes else { return false }
    return bytes >= 2 * Self.portionBytes || bytes > writers.count * Journal.pieceBytesMax && syncThread.isBusy
  }

  // MARK: Syncing on this thread

  /// Hands the collected writes to the operating system. The disk starts on a large one while the next is being copied.
  private func write(_ bytes: Int) {
    var left = bytes
    for writer in writers {
      let bytes = writer.bytesToSync
      writer.finishWrites()
      left -= bytes
      if bytes >= Self.largeBytes, left >= Self.largeBytes { writer.beginSync() }
    }
  }

  /// Returns true if the operations of every log have ended in a failure.
  private func syncAndFinish(_ group: [Handover]) -> Bool {
    for handover in group { noteWritten(handover) }
    reports.send(&unsent)
    if let time = sync.finish(writers, by: memory) { unsent.append(.synced(time)) }
    for writer in writers { endGroup(of: writer) }
    for handover in group { unsent.append(handover.finished()) }
    defer { reports.send(&unsent) }
    return group.allSatisfy { if case .failed = $0.outcomes.last?.event { true } else { false } }
  }

  // MARK: Syncing on the other thread

  /// Starts the disk on each log as soon as it is written, and leaves the sync to the `SyncThread`.
  private func writeAndLend(_ group: [Handover]) {
    var unwritten = writers[...]
    var bytes = 0
    for handover in group {
      // A writer does all its work for its first handover, and may have been lent by its second.
      if let writer = unwritten.first, writer === handover.writer {
        unwritten.removeFirst()
        bytes += writer.bytesToSync
        writer.finishWrites()
        writer.beginSync()
        noteWritten(handover)
        endGroup(of: writer)
      }
      portion.append(handover)
      guard bytes >= Self.portionBytes || handover === group.last else { continue }
      reports.send(&unsent)
      syncThread.lend(&portion)
      bytes = 0
    }
  }

  // MARK: Both ways

  /// Notes writes that still wait for their sync, if the log wants to know.
  private func noteWritten(_ handover: Handover) {
    guard handover.reportsWrites, handover.writer.wantsSync else { return }
    handover.writer.takeOutcomes(into: &handover.written)
    if !handover.written.isEmpty { unsent.append(.written(handover)) }
  }

  private func endGroup(of writer: LogWriter) {
    writer.endGroup()
    removed += writer.takeRemoved()
  }
}
