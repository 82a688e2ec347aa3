public import ClusterMetadata
public import Model
internal import Runtime
public import Transport

/// The node responsible for a call, according to the current metadata.
public enum Responsible: Sendable {
  /// This node.
  case here
  /// Another node, with its name (`broker/3`) and the address for other nodes, which is that of its first listener. The
  /// refusal contains the address for the caller.
  case elsewhere(node: String, address: ListenerAddress, refusal: Refusal)
  /// No node at the moment, for this reason.
  case nobody(Refusal)
}

/// Forwards calls to the responsible node, so that clients need to know only one address of the cluster.
///
/// While no node is responsible, or the responsible one has failed, the call is held and retried until its deadline.
/// With `newswire-forward: never`, the caller gets a refusal with the right address instead. A call is forwarded only
/// once.
public struct CallRouting: Sendable {
  /// The metadata key with which callers ask for a refusal instead of forwarding.
  public static let forwardKey = "newswire-forward"
  /// The metadata key that marks a forwarded call. Its value names the original caller.
  public static let callerKey = "newswire-caller"
  /// The trailing metadata key that names the node that did the work.
  public static let nodeKey = "newswire-node"
  /// How long a call without a deadline is held.
  private static let holdMax = Duration.seconds(30)
  /// The pauses between attempts.
  private static let pauses = Duration.milliseconds(4)...Duration.milliseconds(50)
  /// How long a node that is no longer responsible may take to answer. One that works does so immediately; one that was
  /// paused or cut off would hold its callers until the connection is given up.
  public static let formerNodeMax = Duration.seconds(1)
  /// How far a node's metadata may lag. A leader epoch that is still unknown after this time does not exist.
  public static let metadataLagMax = Duration.seconds(1)

  private let name: String
  private let view: MetadataView
  private let channels: NodeChannels

  /// Creates the routing for the node called `name` (`broker/3`).
  public init(name: String, view: MetadataView, channels: NodeChannels) {
    self.name = name
    self.view = view
    self.channels = channels
  }

  /// True if the call may be forwarded to another node.
  public static func mayForward(_ context: CallContext) -> Bool {
    context.metadata(forwardKey) != "never" && context.metadata(callerKey) == nil
  }

  /// Performs a call on the responsible node, retrying until `until` at the latest. `remote` calls another node with
  /// the given options.
  ///
  /// A failed call is retried if `mayRetry` returns true: a new leader must be able to resolve the error, and
  /// repeating the call must be harmless, or the first one cannot have started.
  ///
  /// A call to another node fails `patience` after a different node has become responsible. `failure` is that of a
  /// first attempt which the caller has made itself.
  public func route<R: Sendable>(
    _ context: CallContext, until: Instant = Instant(.max), patience: Duration = Self.formerNodeMax,
    after failure: (any Error)? = nil,
    responsible: @escaping @Sendable () throws(Refusal) -> Responsible,
    mayRetry: @Sendable (any Error) -> Bool = Self.isResolvedByFailover, local: @Sendable () async throws -> R,
    remote: @escaping @Sendable (Channel, CallOptions) async throws -> Transport.Response<R>
  ) async throws -> R {
    let mayForward = Self.mayForward(context)
    let began = monotonicNow()
    let deadline = min(context.deadline ?? Instant(.max), until, began + Self.holdMax)
    var failure = failure
    var firstFailure: (time: Instant, isHandover: Bool)?
    while true {
      let problem: any Error
      do {
        if let failure = failure.take() { throw failure }
        switch try responsible() {
        case .here:
          let answer = try await local()
          context.answer?.trailers.add(Self.nodeKey, name)
          return answer
        case .elsewhere(let node, let address, let refusal):
          guard mayForward else { throw refusal }
          let channel = channels.channel(to: address, on: context.loop)
          let options = Self.options(context, until: deadline)
          let response = try await firstOf {
            try await remote(channel, options)
          } or: {
            guard await waitForSuccessor(address, responsible) else { return }
            try await Task.sleep(for: patience)
            throw Self.silence(of: node)
          }
          context.answer?.trailers.add(Self.nodeKey, response.trailers.first(Self.nodeKey) ?? node)
          return response.message
        case .nobody(let refusal): throw refusal
        }
      } catch {
        problem = error
      }
      let now = monotonicNow()
      let first = firstFailure ?? (now, Refusal(within: problem) != nil && Self.isResolvedByFailover(problem))
      firstFailure = first
      // Haste does not help with a node that is gone or busy, and takes time from the one that takes over.
      let pause = first.isHandover ? Self.pause(afterFailingFor: now - first.time) : Self.pauses.upperBound
      let next = now + pause
      guard mayForward, mayRetry(problem), !Task.isCancelled, next < deadline,
        next - began < Self.metadataLagMax || !Self.isDueToStaleMetadata(problem)
      else { throw problem }
      if view.isOver { throw Refusal(.shuttingDown, "this node is stopping") }
      try await Task.sleep(for: pause)
      // After a stall, the caller may have given up and sent its next write.
      guard monotonicNow() < deadline else { throw problem }
    }
  }

  /// How long to wait before looking for the responsible node again. It doubles, as a planned change of leader takes
  /// milliseconds and an election far longer.
  public static func pause(afterFailingFor time: Duration) -> Duration {
    min(max(time, pauses.lowerBound), pauses.upperBound)
  }

  /// How a call ends that has been given up, because another node has become responsible.
  public static func silence(of node: String) -> Status {
    Status(.unavailable, "\(node) is no longer responsible and does not answer")
  }

  /// Waits until a node at another address is responsible. Returns false if this can no longer be found out.
  private func waitForSuccessor(
    _ address: ListenerAddress, _ responsible: @Sendable () throws(Refusal) -> Responsible
  ) async -> Bool {
    while true {
      let end = view.image.endOffset
      switch try? responsible() {
      case .here: return true
      case .elsewhere(_, let now, _) where now != address: return true
      default: break
      }
      guard (try? await view.image(after: end)) != nil else { return false }
    }
  }

  /// True for errors that a change of leader or owner can resolve.
  @Sendable public static func isResolvedByFailover(_ error: any Error) -> Bool {
    guard let refusal = Refusal(within: error) else { return (error as? Status)?.code == .unavailable }
    switch refusal.reason {
    case .notLeader, .leaderNotAvailable, .notGroupCoordinator, .coordinatorNotAvailable, .brokerNotAvailable,
      .shuttingDown, .unknownLeaderEpoch:
      return true
    default: return false
    }
  }

  /// True if a call has ended without the other node's refusal, although it may have been done there.
  public static func leavesOutcomeUnknown(_ status: Status) -> Bool { status.refusal == nil && !status.isUnprocessed }

  private static func isDueToStaleMetadata(_ error: any Error) -> Bool {
    Refusal(within: error)?.reason.suggestsStaleMetadata == true
  }

  /// The options for forwarding a call, which name the original caller.
  ///
  /// Its metadata stays behind. The other node needs none of it, and each of a call's thousands of parts would keep a copy.
  public static func options(_ context: CallContext, until deadline: Instant?) -> CallOptions {
    var metadata = Metadata()
    metadata.add(callerKey, context.peer.map { "\($0)" } ?? "")
    return CallOptions(timeout: deadline.map(timeLeft), metadata: metadata)
  }
}

/// Returns the result of `call`, or throws the error of `watch` if that comes first.
private func firstOf<R: Sendable>(
  _ call: @escaping @Sendable () async throws -> R, or watch: @escaping @Sendable () async throws -> Void
) async throws -> R {
  try await withThrowingTaskGroup(of: R?.self) { group in
    defer { group.cancelAll() }
    group.addTask { try await call() }
    group.addTask {
      try await watch()
      return nil
    }
    while let first = try await group.next() {
      if let first { return first }
    }
    throw CancellationError()
  }
}

extension Refusal {
  /// The refusal that `error` is, or that it has brought from another node; nil for any other failure.
  public init?(within error: any Error) {
    guard let refusal = (error as? Refusal) ?? (error as? Status)?.refusal else { return nil }
    self = refusal
  }
}

extension ErrorReason {
  /// True for refusals that a node gives while it has not learned of a new leader, topic or partition.
  public var suggestsStaleMetadata: Bool { [.unknownLeaderEpoch, .unknownTopic, .partitionOutOfRange].contains(self) }
}
