public import Model
public import RecordBatch
public import SegmentedLog

/// Identifies an open request. Chosen by the caller, unique per partition.
public struct RequestID: TypedNumber {
  /// The number.
  public let rawValue: UInt64
  /// Wraps a number that no other open request uses.
  public init(_ rawValue: UInt64) { self.rawValue = rawValue }
}

/// The coordinator's decision on a partition's leader and replicas.
public struct PartitionAssignment: Hashable, Sendable {
  /// The leader; nil if no replica can lead.
  public var leader: BrokerID?
  /// The leader's epoch.
  public var leaderEpoch: LeaderEpoch
  /// Increases with every change to the assignment.
  public var partitionEpoch: PartitionEpoch
  /// The brokers that have a replica; the first is the preferred leader.
  public var replicas: [BrokerID]
  /// The in-sync set: the replicas that hold everything acknowledged, including the leader.
  public var isr: [BrokerID]
  /// The intended number of replicas. Excludes replicas that are still being added.
  public var replicationFactor: Int
  /// The replicas outside the in-sync set whose brokers and disks are active. The coordinator would refuse any other.
  /// This can change within a partition epoch.
  public var candidates: [InSyncSet.Member]

  /// Creates an assignment.
  public init(
    leader: BrokerID?, leaderEpoch: LeaderEpoch, partitionEpoch: PartitionEpoch, replicas: [BrokerID],
    isr: [BrokerID], replicationFactor: Int? = nil, candidates: [InSyncSet.Member] = []
  ) {
    self.replicationFactor = replicationFactor ?? replicas.count
    self.leader = leader
    self.leaderEpoch = leaderEpoch
    self.partitionEpoch = partitionEpoch
    self.replicas = replicas
    self.isr = isr
    self.candidates = candidates
  }
}

/// When a produce request is acknowledged.
public enum Acks: Hashable, Sendable {
  /// Immediately.
  case none
  /// Once the leader has written the records.
  case leader
  /// Once every in-sync replica holds the records, on disk unless the topic has `flush=os`.
  case all
}

/// A producer's record batches to append; their bytes have been validated.
public struct ProduceBatches: Hashable, Sendable {
  /// Identifies the request.
  public var request: RequestID
  /// The batches' headers, in order; at least one.
  public var batches: SmallArray<RecordBatchHeader>
  /// When to acknowledge.
  public var acks: Acks
  /// The leader epoch that the caller expects, if any.
  public var leaderEpoch: LeaderEpoch?
  /// The epoch of an internal writer, which fences writers with lower ones. The batches carry it in their producer ID,
  /// so the log knows it too.
  public var writerEpoch: Int64?

  /// Creates a request to append `batches`.
  public init(
    request: RequestID, batches: SmallArray<RecordBatchHeader>, acks: Acks, leaderEpoch: LeaderEpoch? = nil,
    writerEpoch: Int64? = nil
  ) {
    self.request = request
    self.batches = batches
    self.acks = acks
    self.leaderEpoch = leaderEpoch
    self.writerEpoch = writerEpoch
  }
}

/// An event that a partition reacts to.
public enum PartitionEvent: Hashable, Sendable {
  /// The metadata assigns a leader and replicas. This process is registered under the given broker epoch.
  case roleAssigned(PartitionAssignment, as: BrokerEpoch)
  /// The metadata knows a newer internal writer; writers with an epoch below this one are fenced.
  case writersFenced(below: Int64)
  /// The topic's configuration has changed.
  case configurationChanged(TopicConfiguration)
  /// A producer sent batches.
  case produceReceived(ProduceBatches)
  /// The time for answering these requests has run out.
  case produceTimedOut([RequestID])
  /// The log has written or synced more, or its start has moved.
  case logAdvanced(LogEnds)
  /// A caller wants the records before an offset deleted; nil means everything acknowledged.
  case deletionReceived(RequestID, before: Offset?)
  /// The log has discarded appends beyond its new end, for this reason, and remains usable.
  case appendsDiscarded(Refusal, LogEnds)
  /// The log has been truncated as requested and now has these ends.
  case logTruncated(LogEnds)
  /// The requested truncation failed because the disk is full; the log still has these ends.
  case truncationDeferred(LogEnds)
  /// The log can no longer be written.
  case logFailed(Refusal)
  /// A follower reports its position and asks whether the logs agree.
  case followerAsked(ReplicaPosition)
  /// A follower whose log agrees reports that it holds everything before `held`. Its log starts at or after `logStart`,
  /// even after a power failure.
  case followerHolds(InSyncSet.Member, leaderEpoch: LeaderEpoch, held: Offset, logStart: Offset = .zero)
  /// The coordinator has changed the in-sync set.
  case inSyncSetDecided(leaderEpoch: LeaderEpoch, PartitionEpoch, [BrokerID])
  /// The coordinator has refused this proposal, and no copy of it has been or will be applied.
  case inSyncSetRefused(InSyncSet.Proposal)
  /// The leader has answered this follower's question.
  case leaderAnswered(to: ReplicaPosition, FollowerAnswer)
  /// The leader has sent batches or a new high watermark.
  case batchesReceived(ReplicaBatches)
  /// The leader has stopped sending, or its messages may be lost: the connection is new, or this replica could not take them.
  case feedInterrupted(BrokerID)
  /// Some time has passed. Sent a few times per second.
  case timeElapsed
}

/// The position that a follower reports to its leader.
public struct ReplicaPosition: Hashable, Sendable {
  /// The follower, with its process's broker epoch.
  public var replica: InSyncSet.Member
  /// The leader epoch the follower knows.
  public var leaderEpoch: LeaderEpoch
  /// The end of its log: the next offset it needs.
  public var logEndOffset: Offset
  /// The leader epoch of its last batch; nil if its log is empty.
  public var lastEpoch: LeaderEpoch?
  /// The follower holds everything before this offset, on disk or, with `flush=os`, in memory.
  public var heldOffset: Offset
  /// The follower's log starts at or after this offset, even after a power failure.
  public var logStartOffset: Offset

  /// Creates a position.
  public init(
    replica: InSyncSet.Member, leaderEpoch: LeaderEpoch, logEndOffset: Offset, lastEpoch: LeaderEpoch?,
    heldOffset: Offset, logStartOffset: Offset = .zero
  ) {
    self.replica = replica
    self.leaderEpoch = leaderEpoch
    self.logEndOffset = logEndOffset
    self.lastEpoch = lastEpoch
    self.heldOffset = heldOffset
    self.logStartOffset = logStartOffset
  }
}

/// The leader's answer to a follower's position.
public enum FollowerAnswer: Hashable, Sendable {
  /// The logs agree up to the follower's end; batches follow from there.
  case agreed(highWatermark: Offset, logStartOffset: Offset)
  /// The logs diverge: the leader's last epoch at or below the follower's ends at `endOffset`. An in-sync follower must
  /// hold everything before `acknowledged`, which is zero for others.
  case diverged(epoch: LeaderEpoch, endOffset: Offset, acknowledged: Offset = .zero)
  /// The logs have nothing in common. The follower must empty its log and start at this offset, with these earlier
  /// producers.
  case beginAt(Offset, producers: ProducerStates = ProducerStates())
  /// The leader does not serve the follower, for this reason.
  case refused(Refusal)
}

/// Batches sent from a leader's log to a follower; their bytes have been validated.
public struct ReplicaBatches: Hashable, Sendable {
  /// Identifies the delivery within this process.
  public var request: RequestID
  /// The leader's epoch.
  public var leaderEpoch: LeaderEpoch
  /// The offset in the leader's log at which the batches start, even if there are none.
  public var baseOffset: Offset
  /// The batches' headers, in order, as stored in the leader's log. May be empty.
  public var batches: SmallArray<RecordBatchHeader>
  /// The leader's high watermark.
  public var highWatermark: Offset
  /// The start of the leader's log.
  public var logStartOffset: Offset

  /// Creates a delivery.
  public init(
    request: RequestID, leaderEpoch: LeaderEpoch, baseOffset: Offset, batches: SmallArray<RecordBatchHeader>,
    highWatermark: Offset, logStartOffset: Offset
  ) {
    self.request = request
    self.leaderEpoch = leaderEpoch
    self.baseOffset = baseOffset
    self.batches = batches
    self.highWatermark = highWatermark
    self.logStartOffset = logStartOffset
  }
}

/// An action to take for a partition. Effects must be carried out in order.
public enum PartitionEffect: Hashable, Sendable {
  /// Append the request's batch with this index, stamped with `baseOffset` and `leaderEpoch`.
  case append(AppendBatch)
  /// Acknowledge the request: its records are as safe as it asked for.
  case acknowledge(RequestID, ProduceAcknowledgement)
  /// Report that the records are deleted: no in-sync replica holds anything before this offset.
  case recordsDeleted(RequestID, logStartOffset: Offset)
  /// Refuse the request.
  case refuse(RequestID, Refusal)
  /// Let readers see everything before this offset.
  case highWatermarkMoved(Offset)
  /// Propose this in-sync set to the coordinator.
  case proposeInSyncSet(InSyncSet.Proposal)
  /// Stop throttling the followers that no longer count as catching up: writes wait for them from now on.
  case hurryFollowers
  /// Answer a follower that reported its position. If the logs agree, start sending batches from its end.
  case answerFollower(ReplicaPosition, FollowerAnswer)
  /// Send this replica's position to the leader, which will answer.
  case askLeader(BrokerID, ReplicaPosition)
  /// Report to the leader that this replica holds everything before `held`, in a log that starts at `logStart`.
  case tellLeader(BrokerID, leaderEpoch: LeaderEpoch, held: Offset, logStart: Offset = .zero)
  /// Have the leader send nothing more until it is asked again.
  case stopFeed(BrokerID)
  /// Sync everything that has been appended.
  case syncLog
  /// Truncate the log to this offset, or to the start of the batch that contains it.
  case truncateLog(to: Offset)
  /// Empty the log and restart it at this offset, with these earlier producers.
  case emptyLog(beginAt: Offset, producers: ProducerStates = ProducerStates())
  /// Delete the records before this offset; `logAdvanced` reports when that is durable.
  case moveLogStart(to: Offset)
  /// Report to the coordinator that this log is corrupt because it contradicts what is known about it. Another replica
  /// must lead, and this one must start over.
  case reportDamage(Refusal)
}

/// A batch to append to the log.
public struct AppendBatch: Hashable, Sendable {
  /// The request that contains it.
  public let request: RequestID
  /// Its index in the request.
  public let index: Int
  /// Its base offset.
  public let baseOffset: Offset
  /// Its leader epoch.
  public let leaderEpoch: LeaderEpoch
  /// The timestamp for its records, if the topic uses the leader's clock.
  public let logAppendTime: Timestamp?
  /// How soon it must be synced to disk.
  public let sync: SyncDemand
}

/// The position of a request's records in the log, and how many replicas hold them.
public struct ProduceAcknowledgement: Hashable, Sendable {
  /// The offset of the first record, if the records are contiguous. Nil if they are not, or if they are duplicates
  /// whose position is no longer remembered.
  public let baseOffset: Offset?
  /// All the records are before this offset.
  public let nextOffset: Offset
  /// The epoch of the leader that appended them.
  public let leaderEpoch: LeaderEpoch
  /// The newest timestamp among them, as stored in the log.
  public let maxTimestamp: Timestamp
  /// The number of replicas known to hold them.
  public let replicas: Int
  /// The number of replicas known to have them on disk.
  public let replicasSynced: Int
  /// The first readable offset.
  public let logStartOffset: Offset
  /// True if all the records were already in the log from an earlier attempt.
  public let isDuplicate: Bool
}
