internal import ClusterMetadata
internal import DiskIO
internal import Model
internal import Partition
internal import Runtime
internal import SegmentedLog

/// Does periodic work on a lane's replicas, a few at a time. Belongs to the lane's loop.
///
/// Logs that were written together expire together. Handed to the disk at once, the work of thousands would form one
/// group, and no write would be acknowledged until it is done.
final class Sweep {
  /// A step visits this many replicas at most, and ends when this many of them keep the disk busy.
  private static let step = (visits: 1000, busy: 32)
  /// How long the next step waits for the disk. It may hang, and the next logs may be on another one.
  private static let patience = Duration.seconds(1)

  private unowned let lane: BrokerLane
  private let visit: (LocalPartition) -> Void
  private var waiting: ArraySlice<TopicPartition> = []

  /// Creates a sweep that calls `visit` for replicas whose logs are open.
  init(_ lane: BrokerLane, visit: @escaping (LocalPartition) -> Void) {
    self.lane = lane
    self.visit = visit
  }

  /// Begins a round, unless the last one is still under way.
  func begin(_ places: some Collection<TopicPartition>) {
    guard waiting.isEmpty else { return }
    waiting = ArraySlice(places)
    takeStep()
  }

  private func takeStep() {
    var (visits, busy) = (0, [PartitionLog]())
    while visits < Self.step.visits, busy.count < Self.step.busy, let place = waiting.popFirst() {
      visits += 1
      guard let partition = lane.replica(of: place), partition.log.state == .open else { continue }
      visit(partition)
      if partition.log.isCheckpointing { busy.append(partition.log) }
    }
    guard !waiting.isEmpty else { return waiting = [] }
    wait(for: busy, until: lane.loop.now + Self.patience)
  }

  private func wait(for busy: [PartitionLog], until end: Instant) {
    _ = lane.loop.schedule(after: .milliseconds(5)) { [weak self] in
      guard let self else { return }
      let busy = busy.filter(\.isCheckpointing)
      if busy.isEmpty || lane.loop.now >= end { takeStep() } else { wait(for: busy, until: end) }
    }
  }
}

extension LocalPartition {
  /// Deletes what the topic's retention no longer keeps. A follower leaves that to its leader.
  func applyRetention() {
    guard let highWatermark = state.highWatermark, mayRemoveRecords else { return }
    log.applyRetention(now: wallClock(), highWatermark: highWatermark)
  }

  /// Applies retention, and makes what has been written durable.
  func tidy() {
    applyRetention()
    if state.highWatermark == nil { takeCheckpoint() } else { log.tidy() }
    // A follower may have had consumers while it led.
    log.restTail()
  }

  /// Queues the log for compaction if it is due.
  func compactIfDue(by compactor: Compactor) {
    if log.hasDeferredRetention { applyRetention() }
    // On a hanging disk, it would keep the others waiting for their turn.
    guard mayRemoveRecords, !isDiskHanging else { return }
    log.compactIfDue(by: compactor, now: wallClock(), highWatermark: state.knownWatermark)
  }

  /// False while this broker may have missed a change that extends the topic's retention. What it removed would be lost
  /// everywhere once it leads. A disk that is filling up cannot wait for the coordinator.
  var mayRemoveRecords: Bool {
    lane.lease.isKnown(by: lane.image.endOffset)
      && lane.image.topic(place.topic)?.configuration == state.configuration || lane.health.lacksRoom(folder)
  }
}
