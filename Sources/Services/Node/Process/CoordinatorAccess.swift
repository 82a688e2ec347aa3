internal import Configuration
internal import Model
internal import Runtime
public import Transport

extension NodeEnvironment {
  /// A channel to whichever coordinator answers.
  public func coordinatorChannel() -> Channel {
    let addresses = configuration[NodeKeys.coordinators].map { (host: $0.host, port: $0.port) }
    var options = NodeChannels.options
    // Writes that have used up the budget may be waiting for the news of their leader.
    options.usesMemoryBudget = false
    // A coordinator that has restarted waits only one lease for its nodes.
    options.backoff.max = .milliseconds(250)
    return Channel(addresses: addresses, tls: clientTLS, loop: loops.loops[0], options: options)
  }

  /// Runs `body` as a task. If it throws, the process ends.
  public func runUntilFailure(_ body: @escaping @Sendable () async throws -> Void) -> Task<Void, Never> {
    Task { [fail] in
      do {
        try await body()
      } catch is CancellationError {
        return
      } catch {
        fail(error)
      }
    }
  }
}

/// Cancels the tasks and waits until they have let go of the event loops.
public func end(_ tasks: [Task<Void, Never>]) async {
  for task in tasks { task.cancel() }
  for task in tasks { await task.value }
}

/// Awaits another node's answer, and throws its refusal as a `Refusal` instead of a bare status.
public func answer<R>(_ call: () async throws -> R) async throws -> R {
  do {
    return try await call()
  } catch let status as Status {
    if let refusal = status.refusal { throw refusal }
    throw status
  }
}

extension MembershipGrant {
  /// Decodes the grant in the coordinator's message.
  public init(epoch: Int64, cluster: [UInt8], heartbeatIntervalMs: Int32, leaseMs: Int32) throws {
    guard let id = UUID128(bytes: cluster), heartbeatIntervalMs > 0, leaseMs > 0 else {
      throw Status(.internal, "the coordinator's answer to a registration is malformed")
    }
    self.init(
      epoch: epoch, cluster: id, heartbeatInterval: .milliseconds(heartbeatIntervalMs), lease: .milliseconds(leaseMs))
  }
}
