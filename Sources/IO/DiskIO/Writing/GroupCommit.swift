internal import Bytes
internal import SegmentedLog

/// Writes and syncs the handovers that have collected for a disk folder. Belongs to its writing thread.
final class GroupCommit {
  private let memory = AlignedMemory()
  private let runs = WriteRuns()
  private let sync = GroupSync()
  private let reports: DiskReports
  // Both lists are empty between groups.
  private var writers: [LogWriter] = []
  private var unsent: [DiskReports.Report] = []

  init(reportingTo reports: DiskReports) { self.reports = reports }

  /// Performs the group's operations and gives its handovers back to the loop. Returns the files that were removed, and
  /// whether the operations of every log have ended in a failure.
  func commit(_ group: [Handover]) -> (removed: [FileReference], haveAllFailed: Bool) {
    write(group)
    tellWritten(group)
    if let time = sync.finish(writers, by: memory) { unsent.append(.synced(time)) }
    for writer in writers { writer.endGroup() }
    runs.endGroup()
    let removed = writers.flatMap { $0.takeRemoved() }
    writers.empty()
    for handover in group {
      handover.writer.takeOutcomes(into: &handover.outcomes)
      unsent.append(.finished(handover))
    }
    let haveAllFailed = group.allSatisfy { if case .failed = $0.outcomes.last?.event { true } else { false } }
    reports.send(&unsent)
    return (removed, haveAllFailed)
  }

  private func write(_ group: [Handover]) {
    for handover in group {
      let writer: LogWriter = handover.writer
      sync.watch(writer.files)
      sync.keepJournal(writer.files)
      if writer.beginGroup(runs) { writers.append(writer) }
      writer.passing = handover.passesCache ? memory : nil
      writer.perform(handover.operations)
    }
    sync.passAllStops(of: writers)
    sync.finishWrites(of: writers)
  }

  /// Reports writes that still wait for their sync, to the logs that want to know.
  private func tellWritten(_ group: [Handover]) {
    for handover in group where handover.tellsWritten && handover.writer.wantsSync {
      handover.writer.takeOutcomes(into: &handover.written)
      if !handover.written.isEmpty { unsent.append(.written(handover)) }
    }
    reports.send(&unsent)
  }
}
