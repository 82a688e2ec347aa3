internal import Bytes

/// Syncs logs for a writing thread, which goes on with other logs meanwhile. Belongs to that thread.
///
/// With hundreds of files in a group, writing them to the page cache takes half as long as syncing them, and the disk
/// would have nothing to do in that time. A log's writer is lent to this thread until its handovers have been reported.
final class SyncThread {
  private let name: String
  private let progress: WriterProgress
  private let reports: DiskReports
  /// Belongs to the thread once that has been started.
  private let sync = GroupSync()
  private let lent = WorkQueue<Handover>()
  /// The number of handovers that each sync has finished.
  private let returned = WorkQueue<Int>()
  private var (lentCount, returnedCount) = (0, 0)
  private var thread: NamedThread?

  /// The thread is started when it is first needed.
  init(_ name: String, progress: WriterProgress, reportingTo reports: DiskReports) {
    self.name = name
    self.progress = progress
    self.reports = reports
  }

  /// As `GroupSync.watch`: a log that is lent may have earlier writes that are not synced yet.
  func watch(_ files: PartitionFiles) { if thread == nil { sync.watch(files) } }

  /// True while some handovers have not been reported.
  var isBusy: Bool {
    countReturned()
    return returnedCount < lentCount
  }

  /// Takes over handovers that only wait for their sync, and empties the list.
  func lend(_ handovers: inout [Handover]) {
    guard !handovers.isEmpty else { return }
    if thread == nil { start() }
    countReturned()
    lentCount += handovers.count
    for handover in handovers { handover.writer.lentUntil = lentCount }
    lent.append(handovers)
    handovers.empty()
  }

  /// True if `writer` was not back yet at the last look.
  func holds(_ writer: LogWriter) -> Bool { returnedCount < writer.lentUntil }

  /// Waits until `writer` may be used again.
  func takeBack(_ writer: LogWriter) { while holds(writer) { waitForSync() } }

  /// Finishes what has been lent, and ends the thread.
  func stop() {
    lent.close()
    thread?.join()
  }

  private func countReturned() { if returnedCount < lentCount, !returned.isEmpty { waitForSync() } }

  private func waitForSync() { returnedCount += returned.takeAll()?.reduce(0, +) ?? 0 }

  private func start() {
    nonisolated(unsafe) let sync = sync
    thread = NamedThread(name) { [lent, returned, progress, reports] in
      var unsent: [DiskReports.Report] = []
      while let group = lent.takeAll() {
        progress.began(ObjectIdentifier(sync))
        if let time = sync.syncFiles(of: group.map(\.writer)) { unsent.append(.synced(time)) }
        progress.ended(ObjectIdentifier(sync))
        for handover in group { unsent.append(handover.finished()) }
        // Reported first, so that later outcomes of the same logs cannot overtake these.
        reports.send(&unsent)
        returned.append(group.count)
      }
    }
  }
}
