internal import ClusterMetadata
internal import Messages
internal import Model
internal import Observability
internal import Partition
internal import Runtime
internal import Transport

/// Sends the in-sync set changes proposed by one lane's leaders to the coordinator. Only one call is in flight at a
/// time; the next one takes everything proposed in the meantime.
///
/// Belongs to the lane's loop. A failed call is not retried here: the leaders propose again after a while.
final class InSyncProposals {
  /// The coordinator's answer to a proposal.
  enum Answer {
    case decided(LeaderEpoch, PartitionEpoch, [BrokerID])
    case refused(InSyncSet.Proposal)
  }

  private struct Proposal: Sendable {
    let place: TopicPartition
    let proposal: InSyncSet.Proposal
  }

  private static let timeout = Duration.seconds(2)
  private static let proposalsMax = 5_000

  /// Tells a leader the answer to its proposal.
  var onAnswer: (TopicPartition, Answer) -> Void = { _, _ in }
  private let coordinators: Channel
  private let loop: EventLoop
  private let logger: Logger
  private var gathered: [TopicPartition: InSyncSet.Proposal] = [:]
  private var own: InSyncSet.Member?
  private var isAsking = false

  init(coordinators: Channel, loop: EventLoop, logger: Logger) {
    self.coordinators = coordinators
    self.loop = loop
    self.logger = logger
  }

  /// Adds a proposal for the next call. `own` identifies this process.
  func add(_ proposal: InSyncSet.Proposal, for place: TopicPartition, of own: InSyncSet.Member) {
    if self.own != own { gathered = [:] }
    self.own = own
    gathered[place] = proposal
    guard !isAsking else { return }
    isAsking = true
    let me = LoopBound(self, on: loop)
    // Include whatever else follows from the current events.
    loop.execute { me.value.ask() }
  }

  private func ask() {
    guard let own, !gathered.isEmpty else {
      isAsking = false
      return
    }
    let asked = gathered.prefix(Self.proposalsMax).map { Proposal(place: $0.key, proposal: $0.value) }
    for proposal in asked { gathered[proposal.place] = nil }
    // A dictionary never shrinks.
    if gathered.isEmpty { gathered = [:] }
    let request = NewswireInternalV1.AlterPartitionsRequest(
      brokerID: own.broker.rawValue, brokerEpoch: own.epoch.rawValue, partitions: asked.map(Self.alteration))
    let (me, coordinators) = (LoopBound(self, on: loop), coordinators)
    Task { @Sendable in
      let outcome = await Self.call(coordinators, request)
      me.execute { $0.answered(asked, outcome) }
    }
  }

  private static func call(
    _ coordinators: Channel, _ request: NewswireInternalV1.AlterPartitionsRequest
  ) async -> Result<NewswireInternalV1.AlterPartitionsResponse, any Error> {
    do {
      return .success(
        try await coordinators.unary(
          NewswireInternalV1.BrokerLifecycle.alterPartitions, request, options: CallOptions(timeout: timeout)))
    } catch {
      return .failure(error)
    }
  }

  private static func alteration(_ asked: Proposal) -> NewswireInternalV1.PartitionAlteration {
    NewswireInternalV1.PartitionAlteration(
      topicID: asked.place.topic.bytes, partition: asked.place.partition.rawValue,
      leaderEpoch: asked.proposal.leaderEpoch.rawValue, partitionEpoch: asked.proposal.partitionEpoch.rawValue,
      inSyncReplicas: asked.proposal.members.map {
        NewswireInternalV1.InSyncReplica(brokerID: $0.broker.rawValue, brokerEpoch: $0.epoch.rawValue)
      })
  }

  private func answered(_ asked: [Proposal], _ outcome: Result<NewswireInternalV1.AlterPartitionsResponse, any Error>) {
    switch outcome {
    case .success(let response) where response.partitions.count == asked.count:
      for (asked, result) in zip(asked, response.partitions) { answered(asked, result) }
    case .success:
      logger.error("the coordinator answered to other in-sync sets than it was asked for")
    case .failure(let error):
      logger.once(key: "in-sync sets", .warning, "in-sync sets not changed", ["cause": "\(error)"])
    }
    ask()
  }

  private func answered(_ asked: Proposal, _ result: NewswireInternalV1.PartitionAlterationResult) {
    let proposal = asked.proposal
    if result.reason.isEmpty {
      let isr = result.inSyncReplicas.map { BrokerID($0) }
      onAnswer(asked.place, .decided(proposal.leaderEpoch, PartitionEpoch(result.partitionEpoch), isr))
    } else if result.reason == ErrorReason.ineligibleReplica.rawValue {
      // The refusal has ended the partition epoch, so a copy of the proposal would be in vain.
      if gathered[asked.place] == proposal { gathered[asked.place] = nil }
      onAnswer(asked.place, .refused(proposal))
    }
    // Any other refusal means that newer metadata is on its way, which will tell the current state.
  }
}
