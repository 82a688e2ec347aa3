public import Model

/// The coordinator's decisions about the cluster's metadata, without its clock, disk and network.
///
/// Every coordinator applies committed records to `committed`. The active one also decides: it validates requests
/// against the image that includes all proposed records, proposes new records, and replies once they are committed.
/// Even a refusal is sent only after everything it depended on is committed. Raft fits behind the same interface: it
/// replicates the records of `append`, and reports `recordsCommitted` once a quorum has them.
public struct ClusterMetadata: Sendable {
  /// An event that the coordinator reacts to.
  public enum Event: Sendable {
    /// This coordinator became the active one, and `committed` includes every committed record. The identity is used if
    /// the cluster does not exist yet.
    case activated(CoordinatorRegistration, newCluster: ClusterIdentity)
    /// This coordinator is no longer the active one.
    case deactivated
    /// A request has arrived.
    case requestReceived(MetadataRequest, RequestToken)
    /// These records are committed, starting at this offset. Reported exactly once and in order, whoever proposed them.
    case recordsCommitted([MetadataRecord], at: MetadataOffset)
    /// The records from this offset on could not be written and never will be.
    case recordsDiscarded(Refusal, from: MetadataOffset)
    /// A node's metadata stream has disconnected.
    case connectionLost(LostNode)
    /// A probe of a process has finished.
    case processProbed(RegisteredProcess, ProbeFinding)
    /// Time has passed. Due at `nextDeadline`, but may come at any time.
    case timeElapsed
  }

  /// An action to take. Effects must be carried out in order.
  public enum Effect: Hashable, Sendable {
    /// Append these records to the log, starting at this offset: all of them or none.
    case append([MetadataRecord], at: MetadataOffset)
    /// Reply to the request.
    case reply(RequestToken, Result<MetadataReply, Refusal>)
    /// Probe the process at one of its addresses, preferably the first, and report the result within a second.
    case probe(RegisteredProcess, at: [ListenerAddress])
  }

  /// The committed metadata, from which reads are answered and which is streamed to the nodes.
  public private(set) var committed: MetadataImage
  private let policy: MetadataPolicy
  /// The state of the active coordinator; nil on the others.
  private var active: ActiveMetadata?

  /// Creates an inactive coordinator with the image restored from disk.
  public init(image: MetadataImage = MetadataImage(), policy: MetadataPolicy = MetadataPolicy()) {
    committed = image
    self.policy = policy
  }

  /// True if this is the active coordinator.
  public var isActive: Bool { active != nil }

  /// When `timeElapsed` is due next.
  public var nextDeadline: Instant? { active?.nextDeadline }

  /// Handles an event and appends the resulting effects.
  public mutating func handle(_ event: Event, at now: Instant, into effects: inout [Effect]) {
    switch event {
    case .activated(let registration, let newCluster):
      active = ActiveMetadata(image: committed, policy: policy, at: now)
      active?.begin(registration, newCluster: newCluster, into: &effects)
    case .deactivated:
      active?.abandon(into: &effects)
      active = nil
    case .requestReceived(let request, let token):
      guard active != nil else {
        let refusal = Refusal(.coordinatorNotAvailable, "this coordinator is not the active one")
        effects.append(.reply(token, .failure(refusal)))
        return
      }
      active?.decide(request, token, committedEnd: committed.endOffset, at: now, into: &effects)
    case .recordsCommitted(let records, let offset):
      precondition(offset == committed.endOffset, "committed records must come in order")
      for (index, record) in records.enumerated() { committed.apply(record, at: offset + Int64(index)) }
      active?.committed(records.count, upTo: committed.endOffset, into: &effects)
    case .recordsDiscarded(let refusal, let offset):
      precondition(offset >= committed.endOffset, "what is committed cannot be given up")
      active?.takeBack(from: offset, refusal, committed: committed, at: now, into: &effects)
    case .connectionLost(let node): active?.suspect(node, into: &effects)
    case .processProbed(let process, let finding): active?.probed(process, finding, at: now, into: &effects)
    case .timeElapsed: active?.expire(at: now, into: &effects)
    }
  }
}
