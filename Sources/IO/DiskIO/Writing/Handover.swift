internal import Bytes
internal import Runtime
internal import SegmentedLog
internal import Synchronization

/// The operations that one log has requested during one tick, and their outcomes. Belongs to the log's loop, then to
/// the writing thread and perhaps its `SyncThread`, then to the loop again, which reuses it.
final class Handover: @unchecked Sendable {
  /// Used on the loop only.
  var log: PartitionLog!
  var writer: LogWriter!
  var operations: [DiskOperation] = []
  /// The size of the batches in `operations`.
  var sizeInBytes = 0
  /// True if one of the operations releases the folder's reserve.
  var releasesReserve = false
  /// True if the log wants to know of its writes before they are synced.
  var reportsWrites = false
  /// True if large writes may bypass the page cache.
  var bypassesCache = false
  /// The outcomes before the sync, if the log wants to know them. The loop may read them while the sync goes on.
  var written: [DiskOutcome] = []
  /// All other outcomes.
  var outcomes: [DiskOutcome] = []

  /// Takes the writer's outcomes. Returns the report with which the handover goes back to the loop.
  func finished() -> DiskReports.Report {
    writer.takeOutcomes(into: &outcomes)
    return .finished(self)
  }
}

/// Carries the outcomes of a writing thread to its loop, in order.
final class DiskReports: Sendable {
  enum Report {
    case written(Handover)
    case finished(Handover)
    /// How long a sync of the logs' own files took.
    case synced(Duration)
  }

  private let waiting = Mutex<[Report]>([])
  private let gathering: LoopBound<FolderThreads.Gathering>

  init(to gathering: LoopBound<FolderThreads.Gathering>) { self.gathering = gathering }

  /// Sends the reports and empties the list.
  func send(_ reports: inout [Report]) {
    guard !reports.isEmpty else { return }
    let areFirst = waiting.withLock { waiting in
      defer { waiting.append(contentsOf: reports) }
      return waiting.isEmpty
    }
    reports.empty()
    if areFirst { gathering.loop.execute { self.deliver() } }
  }

  private func deliver() {
    let gathering = gathering.value
    waiting.withLock { swap(&$0, &gathering.reports) }
    for report in gathering.reports {
      switch report {
      case .written(let handover): handover.log.performed(handover.written)
      case .finished(let handover): gathering.finish(handover)
      case .synced(let time): gathering.syncTime = (gathering.syncTime * 3 + time) / 4
      }
    }
    gathering.reports.empty()
  }
}
