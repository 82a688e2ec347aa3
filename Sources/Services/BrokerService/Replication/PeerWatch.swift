internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Observability
internal import Runtime
internal import Synchronization
internal import Transport

/// Finds the active brokers that this one cannot reach, so that the coordinator does not let them lead its partitions.
///
/// It keeps asking all of them who they are, whether they lead or not. Otherwise, one that has lost its leaderships
/// would get them back only to stall them again.
final class PeerWatch: Sendable {
  private static let interval = Duration.seconds(1)
  /// How long a broker must have been out of reach to count. One that has died is fenced by then.
  private static let patience = Duration.seconds(5)

  private let own: BrokerID
  private let environment: NodeEnvironment
  /// The processes that are out of reach, and when each was reached last.
  private let lost = Mutex<[BrokerRegistration: Instant]>([:])

  init(of own: BrokerID, _ environment: NodeEnvironment) {
    self.own = own
    self.environment = environment
  }

  /// The processes that have been out of reach for at least `time`, ordered by id.
  func unreachable(for time: Duration = .zero) -> [BrokerRegistration] {
    let now = monotonicNow()
    return lost.withLock { $0.filter { now - $0.value >= time }.keys.sorted { $0.id < $1.id } }
  }

  /// Watches the other active brokers until the task is cancelled.
  func run() async throws {
    var watches: [BrokerRegistration: Task<Void, any Error>] = [:]
    defer { for watch in watches.values { watch.cancel() } }
    while true {
      let active = environment.view.image.brokers.filter { $0.id != own && $0.availability == .active }
      let peers = Set(active.map(\.registration))
      for gone in watches.keys where !peers.contains(gone) { watches.removeValue(forKey: gone)?.cancel() }
      for peer in peers where watches[peer] == nil { watches[peer] = Task { try await watch(peer) } }
      try await Task.sleep(for: Self.interval)
    }
  }

  private func watch(_ peer: BrokerRegistration) async throws {
    guard let address = peer.listeners.first else { return }
    // A channel that carries records may be held up by them.
    let channel = Channel(
      host: address.host, port: Int(address.port), tls: environment.clientTLS, loop: environment.loops.loops[0],
      options: Self.options)
    defer {
      channel.close()
      lost.withLock { $0[peer] = nil }
    }
    var (reachedAt, failures) = (monotonicNow(), 0)
    while true {
      if let cause = await obstacle(to: peer, on: channel) {
        failures += 1
        // A single failure may be due to a pause of this process.
        if failures > 1, monotonicNow() - reachedAt >= Self.patience { lose(peer, since: reachedAt, cause) }
      } else {
        try Task.checkCancellation()
        (reachedAt, failures) = (monotonicNow(), 0)
        regain(peer)
      }
      try await Task.sleep(for: Self.interval)
    }
  }

  /// Why the process cannot be reached; nil if it can, even if it is too busy to answer.
  private func obstacle(to peer: BrokerRegistration, on channel: Channel) async -> String? {
    do {
      let answer = try await channel.unary(
        NewswireInternalV1.NodeProcess.identifyProcess, NewswireInternalV1.IdentifyProcessRequest(),
        options: CallOptions(timeout: .seconds(10)))
      return answer.incarnation == peer.incarnation.bytes ? nil : "another process answers at its address"
    } catch {
      // The latter two come from nodes that are not brokers.
      return [.unavailable, .unimplemented, .permissionDenied].contains(error.code) ? error.message : nil
    }
  }

  private func lose(_ peer: BrokerRegistration, since: Instant, _ cause: String) {
    guard lost.withLock({ $0.updateValue(since, forKey: peer) }) == nil else { return }
    environment.logger.warning(
      "broker cannot be reached: check its advertised address, its certificate and the firewall",
      ["broker": "\(peer.id)", "cause": "\(cause)"])
  }

  private func regain(_ peer: BrokerRegistration) {
    guard lost.withLock({ $0.removeValue(forKey: peer) }) != nil else { return }
    environment.logger.info("broker can be reached again", ["broker": "\(peer.id)"])
  }

  /// Options that notice a silent network within `patience`.
  private static var options: ChannelOptions {
    var options = NodeChannels.options
    options.keepaliveInterval = .seconds(2)
    options.keepaliveTimeout = .seconds(2)
    options.usesMemoryBudget = false
    return options
  }
}
