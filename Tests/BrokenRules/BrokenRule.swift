import ClusterMetadata
import Group
import Model
import Partition
import RecordBatch
import SegmentedLog
import Simulation

/// A rule that is broken on purpose, by passing false information to the decisions.
enum BrokenRule: String, CaseIterable, Sendable {
  case acknowledgesBeforeSync = "what is written counts as synced"
  case watermarkOverMinimalSet = "a smaller in-sync set counts before the coordinator has decided on it"
  case truncatesToWatermark = "a follower truncates to its high watermark"
  case leadsOnUnderOldEpoch = "a broker that has started again goes on in the leader epoch of before"
  case joinsBehindEpochStart = "a follower may join the in-sync set behind the start of the leader epoch"
  case forgetsSequences = "sequence numbers are forgotten at a fail-over"
  case followsOldLeaders = "a follower takes batches of an earlier leader"
  case readsToTheEnd = "consumers read beyond the high watermark"
  case answersBeforeMetadataIsSynced = "metadata counts as committed before it is synced"
  case ignoresBrokerEpoch = "the coordinator does not look at the broker epochs of requests"
  case cleansToTheEnd = "a log is cleaned beyond the high watermark"
  case removesMarksAtOnce = "tombstones do not stay for their time"
  case swapsUnsynced = "a cleaned segment takes the place of others before it is synced"
  case deletesAlone = "records count as deleted when the leader alone has given them up"
  case feedsWhoMissedMarks = "a follower goes on behind tombstones that are gone"
  case takesMissingForNew = "a log that has vanished is taken for one that was never created"
  case trustsUnsynced = "a log that is never synced counts as whole after a crash"
  case cutsHollowLogs = "a compacted log is kept where an unclean election cuts its newer records"
  case hidesLosses = "readers are not told of records that an unclean election has lost"
  case trustsOlderRecords = "records of an older epoch pass for those that a reader has read"
  case admitsLateCommits = "a commit counts although a later one has overtaken it"
  case answersBeforeCommit = "a group's coordinator answers before it has written"
  case loadsRemovedMembers = "a shard is loaded without its tombstones"
  case fencesNoOwner = "a shard's former owner may still write"

  /// The wiring that breaks the rule.
  func wiring() -> Wiring {
    switch self {
    case .acknowledgesBeforeSync: AcknowledgesBeforeSync()
    case .watermarkOverMinimalSet: WatermarkOverMinimalSet()
    case .truncatesToWatermark: TruncatesToWatermark()
    case .leadsOnUnderOldEpoch: LeadsOnUnderOldEpoch()
    case .joinsBehindEpochStart: JoinsBehindEpochStart()
    case .forgetsSequences: ForgetsSequences()
    case .followsOldLeaders: FollowsOldLeaders()
    case .readsToTheEnd: ReadsToTheEnd()
    case .answersBeforeMetadataIsSynced: AnswersBeforeMetadataIsSynced()
    case .ignoresBrokerEpoch: IgnoresBrokerEpoch()
    case .cleansToTheEnd: CleansToTheEnd()
    case .removesMarksAtOnce: RemovesMarksAtOnce()
    case .swapsUnsynced: SwapsUnsynced()
    case .deletesAlone: DeletesAlone()
    case .feedsWhoMissedMarks: FeedsWhoMissedMarks()
    case .takesMissingForNew: TakesMissingForNew()
    case .trustsUnsynced: TrustsUnsynced()
    case .cutsHollowLogs: CutsHollowLogs()
    case .hidesLosses: HidesLosses()
    case .trustsOlderRecords: TrustsOlderRecords()
    case .admitsLateCommits: AdmitsLateCommits()
    case .answersBeforeCommit: AnswersBeforeCommit()
    case .loadsRemovedMembers: LoadsRemovedMembers()
    case .fencesNoOwner: FencesNoOwner()
    }
  }

  /// The plan of the runs that should detect it.
  var plan: HistoryPlan {
    var plan = HistoryPlan()
    switch self {
    case .takesMissingForNew: plan.faults = [.vanish, .kill]
    case .cutsHollowLogs, .hidesLosses, .trustsOlderRecords: (plan.faults, plan.faultCount) = ([.unclean], 8)
    case .ignoresBrokerEpoch:
      // Replicas are lost and come back with less data, while messages about their earlier state are still in transit.
      (plan.faults, plan.groupMembers) = ([.vanish, .disk, .kill, .slow, .cut], 0)
    case .followsOldLeaders:
      // Leaders change while their batches are still in transit.
      plan.faults = [.kill, .pause, .oneway, .delay, .reorder]
      (plan.lateness, plan.groupMembers) = (0.3, 0)
    case .admitsLateCommits: (plan.faults, plan.lateness) = ([.delay, .reorder], 0.3)
    case .fencesNoOwner: (plan.faults, plan.faultCount) = ([.group], 20)
    default: break
    }
    return plan
  }
}

private final class AcknowledgesBeforeSync: Wiring {
  override func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] {
    guard case .logAdvanced(var ends) = event else { return [event] }
    ends.syncedEndOffset = ends.logEndOffset
    ends.writtenEndOffset = ends.logEndOffset
    return [.logAdvanced(ends)]
  }

  override func events(after effect: PartitionEffect, of partition: Partition) -> [PartitionEvent] {
    // Counts a batch as synced as soon as it has been passed to the log.
    guard case .append = effect else { return [] }
    return [.logAdvanced(partition.log)]
  }
}

private final class WatermarkOverMinimalSet: Wiring {
  override func events(after effect: PartitionEffect, of partition: Partition) -> [PartitionEvent] {
    guard case .proposeInSyncSet(let proposal) = effect, case .leader(let leadership) = partition.role,
      proposal.members.count < leadership.inSync.committed.count
    else { return [] }
    return [
      .inSyncSetDecided(
        leaderEpoch: proposal.leaderEpoch, PartitionEpoch(proposal.partitionEpoch.rawValue + 1),
        proposal.members.map(\.broker))
    ]
  }
}

private final class TruncatesToWatermark: Wiring {
  override func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] {
    guard case .leaderAnswered(let position, .agreed(_, let logStart)) = event, let epoch = position.lastEpoch,
      case .follower(let following) = partition.role, following.highWatermark < partition.log.logEndOffset,
      following.highWatermark >= logStart
    else { return [event] }
    return [.leaderAnswered(to: position, .diverged(epoch: epoch, endOffset: following.highWatermark))]
  }
}

private final class LeadsOnUnderOldEpoch: Wiring {
  override func request(_ request: MetadataRequest, in image: MetadataImage) -> MetadataRequest {
    guard case .registerBroker(let request) = request, let known = image.broker(request.registration.id) else {
      return request
    }
    return .registerBroker(RegisterBroker(registration: known.registration, clusterID: nil))
  }
}

private final class TrustsUnsynced: Wiring {
  override func request(_ request: MetadataRequest, in image: MetadataImage) -> MetadataRequest {
    guard case .registerBroker(var registration) = request else { return request }
    registration.unsynced = [:]
    return .registerBroker(registration)
  }
}

private final class JoinsBehindEpochStart: Wiring {
  override func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] {
    guard case .roleAssigned(let assignment, _) = event, assignment.leader == partition.broker,
      partition.leaderEpoch != assignment.leaderEpoch, case .follower(let following) = partition.role
    else { return [event] }
    var ends = partition.log
    ends.logEndOffset = following.highWatermark
    ends.writtenEndOffset = min(ends.writtenEndOffset, ends.logEndOffset)
    ends.syncedEndOffset = min(ends.syncedEndOffset, ends.logEndOffset)
    return [.logAdvanced(ends), event, .logAdvanced(partition.log)]
  }
}

private final class ForgetsSequences: Wiring {
  private var known: [TopicPartition: (epoch: LeaderEpoch?, producers: Set<ProducerID>)] = [:]

  override func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] {
    guard case .produceReceived(var request) = event else { return [event] }
    var known = known[partition.id] ?? (nil, [])
    if known.epoch != partition.leaderEpoch { known = (partition.leaderEpoch, []) }
    var batches = Array(request.batches)
    for index in batches.indices {
      guard let id = batches[index].producer?.id, known.producers.insert(id).inserted else { continue }
      batches[index].producer = nil
    }
    request.batches = SmallArray(batches)
    self.known[partition.id] = known
    return [.produceReceived(request)]
  }
}

private final class FollowsOldLeaders: Wiring {
  override func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] {
    guard case .batchesReceived(var delivery) = event, case .follower(let following) = partition.role,
      delivery.leaderEpoch < following.epoch
    else { return [event] }
    delivery.leaderEpoch = following.epoch
    // It is too rare that they begin exactly where the log ends, so they are moved there.
    let shift = partition.log.logEndOffset - delivery.baseOffset
    delivery.baseOffset = partition.log.logEndOffset
    delivery.batches = SmallArray(
      delivery.batches.map { batch in
        var moved = batch
        moved.baseOffset = batch.baseOffset + shift
        return moved
      })
    return [.batchesReceived(delivery)]
  }
}

private final class ReadsToTheEnd: Wiring {
  override func readLimit(_ bounds: ReadBounds, of partition: Partition) -> Offset { partition.log.writtenEndOffset }
}

private final class AnswersBeforeMetadataIsSynced: Wiring {
  override var commitsUnsyncedMetadata: Bool { true }
}

private final class IgnoresBrokerEpoch: Wiring {
  private var attempts: [AlterPartitions.Change: Int] = [:]

  override func request(_ request: MetadataRequest, in image: MetadataImage) -> MetadataRequest {
    func present(_ broker: BrokerID, else epoch: BrokerEpoch) -> BrokerEpoch { image.broker(broker)?.epoch ?? epoch }
    switch request {
    case .alterPartitions(var request):
      // The first attempts get lost, which leaves a follower time to lose its disk.
      request.changes.removeAll { change in
        attempts[change, default: 0] += 1
        return attempts[change, default: 0] < 3 && change.isr.allSatisfy { $0.epoch == image.broker($0.broker)?.epoch }
      }
      request.brokerEpoch = present(request.broker, else: request.brokerEpoch)
      for index in request.changes.indices {
        request.changes[index].isr = request.changes[index].isr.map { member in
          .init(broker: member.broker, epoch: present(member.broker, else: member.epoch))
        }
      }
      return .alterPartitions(request)
    case .brokerHeartbeat(var heartbeat):
      heartbeat.epoch = present(heartbeat.id, else: heartbeat.epoch)
      return .brokerHeartbeat(heartbeat)
    default: return request
    }
  }
}

private final class CleansToTheEnd: Wiring {
  override func cleanableEnd(_ highWatermark: Offset, of partition: Partition) -> Offset { partition.log.logEndOffset }
}

private final class RemovesMarksAtOnce: Wiring {
  override func rules(_ rules: CompactionRules) -> CompactionRules {
    var rules = rules
    rules.deleteRetention = .zero
    return rules
  }
}

private final class SwapsUnsynced: Wiring {
  override var syncsCleanedSegments: Bool { false }
}

private final class TakesMissingForNew: Wiring {
  override var listsReplicas: Bool { false }
}

private final class DeletesAlone: Wiring {
  override func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] {
    switch event {
    case .followerHolds(let member, let epoch, let held, _):
      return [.followerHolds(member, leaderEpoch: epoch, held: held, logStart: partition.log.logEndOffset)]
    case .followerAsked(var position):
      position.logStartOffset = partition.log.logEndOffset
      return [.followerAsked(position)]
    default: return [event]
    }
  }
}

private final class FeedsWhoMissedMarks: Wiring {
  override func tombstonesEnd(_ offset: Offset?) -> Offset? { nil }

  override func history(_ history: LogHistory) -> LogHistory {
    var history = history
    history.tombstonesRemovedEnd = .zero
    return history
  }
}

private final class CutsHollowLogs: Wiring {
  override var copiesHollowLogs: Bool { false }
}

private final class HidesLosses: Wiring {
  override func readHistory(_ history: ReadHistory) -> ReadHistory { ReadHistory() }
}

private final class TrustsOlderRecords: Wiring {
  override func readHistory(_ history: ReadHistory) -> ReadHistory { ReadHistory(servedIn: history.servedIn) }
}

private final class AdmitsLateCommits: Wiring {
  override func events(_ event: GroupShard.Event) -> [GroupShard.Event] {
    guard case .requestReceived(.commitOffsets(var commit), let token, let mayGrow) = event else { return [event] }
    commit.number = 0
    return [.requestReceived(.commitOffsets(commit), token, mayGrow: mayGrow)]
  }
}

private final class AnswersBeforeCommit: Wiring {
  override func events(_ event: GroupShard.Event) -> [GroupShard.Event] { [event, .written(upTo: WriteID(.max))] }
}

private final class LoadsRemovedMembers: Wiring {
  override func events(_ event: GroupShard.Event) -> [GroupShard.Event] {
    guard case .recordsReplayed(let records) = event else { return [event] }
    return [.recordsReplayed(records.filter { !$0.isTombstone })]
  }
}

private final class FencesNoOwner: Wiring {
  override func events(_ event: PartitionEvent, to partition: Partition) -> [PartitionEvent] {
    guard case .produceReceived(var request) = event, request.writerEpoch != nil else { return [event] }
    request.writerEpoch = nil
    request.batches = SmallArray(
      request.batches.map { batch in
        var anonymous = batch
        anonymous.producer = nil
        return anonymous
      })
    return [.produceReceived(request)]
  }
}
