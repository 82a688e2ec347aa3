public import Runtime
import Synchronization

/// The state shared by all loops of a server.
final class ServerShared: Sendable {
  let options: ServerOptions
  let tls: TLSContext?
  let router: Router
  let report: @Sendable (ConnectionReport) -> Void
  /// The first descriptor number that is too high for a connection.
  let descriptorsEnd = FileLimit.connectionsEnd()
  /// The number of connections on each loop.
  private let connections: Mutex<[Int]>

  init(
    loopsCount: Int, options: ServerOptions, tls: TLSContext?, router: Router,
    report: @escaping @Sendable (ConnectionReport) -> Void
  ) {
    connections = Mutex(Array(repeating: 0, count: loopsCount))
    self.options = options
    self.tls = tls
    self.router = router
    self.report = report
  }

  var connectionCounts: [Int] { connections.withLock { $0 } }

  /// Counts a new connection. Returns false if the limit has been reached.
  func reserveConnection(on loop: Int) -> Bool {
    connections.withLock { connections in
      guard connections.reduce(0, +) < options.connectionsMax else { return false }
      connections[loop] += 1
      return true
    }
  }

  func releaseConnection(on loop: Int) { connections.withLock { $0[loop] -= 1 } }
}

/// A gRPC server. Distributes its connections over the loops of a group and calls the router's handlers.
///
/// Keep a reference as long as it should accept connections, and stop it with `shutdown`.
public final class Server: Sendable {
  /// How long aborted calls may take to send their status.
  private static let lastWords = Duration.milliseconds(500)

  private let shared: ServerShared
  private let parts: [LoopBound<ServerLoop>]

  /// Creates a server that is not listening yet. Without `tls`, connections are unencrypted.
  ///
  /// `report` is called, on any loop, for failed connections. Log each cause only once.
  public init(
    group: EventLoopGroup, tls: TLSContext?, options: ServerOptions = ServerOptions(), router: Router,
    report: @escaping @Sendable (ConnectionReport) -> Void = { _ in }
  ) {
    let shared = ServerShared(
      loopsCount: group.loops.count, options: options, tls: tls, router: router, report: report)
    self.shared = shared
    parts = group.loops.enumerated().map { index, loop in
      LoopBound(ServerLoop(loop: loop, number: index, shared: shared), on: loop)
    }
    for budget in [MemoryBudget.received, .announced] { budget.setLimit(options.receivedBytesMax) }
    for budget in [MemoryBudget.handled, .watched] { budget.setLimit(2 * options.receivedBytesMax) }
    for pace in SenderPace.allCases { MemoryBudget.admitted(at: pace).setLimit(options.receivedBytesMax / 32) }
  }

  /// The number of connections.
  public var connectionCount: Int { shared.connectionCounts.reduce(0, +) }

  /// Starts listening. Returns the address with the actual port, in case `address` has port 0.
  public func listen(_ address: SocketAddress) async throws -> SocketAddress {
    try await parts[0].run { [weak self, shared, loops = parts.map(\.loop)] first in
      var choice = LoopChoice(loops.map(\.processorTime))
      return try first.listen(address) {
        choice.look(loops.map(\.processorTime), connections: shared.connectionCounts)
      } accept: { connection in
        guard let self else { return }
        // One that will be refused must not keep its descriptor while it waits for another loop.
        let index = connection.isBelow(shared.descriptorsEnd) ? choice.next(connections: shared.connectionCounts) : 0
        self.parts[index].execute { $0.accept(connection) }
      }
    }
  }

  /// Accepts no new connections. Existing ones continue.
  public func stopListening() {
    parts[0].execute { $0.stopListening() }
  }

  /// Stops listening, notifies all peers with a GOAWAY and waits up to `grace` for calls to end. Then aborts the rest
  /// and closes all connections.
  public func shutdown(grace: Duration) async {
    await withTaskGroup(of: Void.self) { group in
      for part in parts { group.addTask { await self.drain(part, grace) } }
    }
  }

  private func drain(_ part: LoopBound<ServerLoop>, _ grace: Duration) async {
    await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
      part.execute { server in
        let loop = part.loop
        let timer = loop.schedule(after: grace) {
          server.abortCalls()
          loop.schedule(after: Self.lastWords) { server.closeAll() }
        }
        server.drain {
          timer.cancel()
          continuation.resume()
        }
      }
    }
  }
}
