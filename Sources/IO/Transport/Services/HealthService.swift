import Messages
import Model
import Synchronization

/// `grpc.health.v1.Health`: reports whether the server is ready, for itself ("") and each of its services. Thread-safe.
public final class HealthService: Sendable {
  private typealias ServingStatus = GrpcHealthV1.HealthCheckResponse.ServingStatus

  private struct State {
    var isServing = false
    var watchers: [Int: Watcher] = [:]
    var nextWatcher = 0
    var isOver = false

    var status: ServingStatus { isServing ? .serving : .notServing }

    mutating func set(serving: Bool) {
      guard !isOver else { return }
      isServing = serving
      for watcher in watchers.values where watcher.isKnown { watcher.statuses.yield(status) }
    }
  }

  private struct Watcher {
    /// False if its service does not exist.
    let isKnown: Bool
    let statuses: AsyncStream<ServingStatus>.Continuation
  }

  private let services: Set<String>
  private let state = Mutex(State())

  /// Creates the service. The server starts as not serving.
  public init(services: [String] = []) { self.services = Set(services + [""]) }

  /// Whether the server is ready.
  public var isServing: Bool { state.withLock { $0.isServing } }

  /// Sets whether the server is ready, and notifies the watchers.
  public func set(serving: Bool) { state.withLock { $0.set(serving: serving) } }

  /// Permanently marks the server as not serving. Notifies all watchers and ends their streams, so that they do not
  /// delay the shutdown.
  public func shutDown() {
    let watchers = state.withLock { state in
      state.set(serving: false)
      state.isOver = true
      defer { state.watchers = [:] }
      return Array(state.watchers.values)
    }
    for watcher in watchers { watcher.statuses.finish() }
  }

  /// Adds the methods `Check` and `Watch` to the router.
  public func register(on router: inout Router) {
    router.unary(GrpcHealthV1.Health.check) { request, call in
      guard self.services.contains(request.service) else {
        return call.fail(Status(.notFound, "there is no service \"\(request.service)\" here"))
      }
      call.reply(GrpcHealthV1.HealthCheckResponse(status: self.state.withLock { $0.status }))
    }
    router.serverStreaming(GrpcHealthV1.Health.watch) { request, writer, _ in
      for await status in self.watch(isKnown: self.services.contains(request.service)) {
        try await writer.write(GrpcHealthV1.HealthCheckResponse(status: status))
      }
    }
  }

  /// The current state and all changes. An unread state is replaced by a newer one.
  private func watch(isKnown: Bool) -> AsyncStream<ServingStatus> {
    AsyncStream(bufferingPolicy: .bufferingNewest(1)) { statuses in
      let id: Int? = state.withLock { state in
        statuses.yield(isKnown ? state.status : .serviceUnknown)
        guard !state.isOver else { return nil }
        let id = state.nextWatcher
        state.nextWatcher += 1
        state.watchers[id] = Watcher(isKnown: isKnown, statuses: statuses)
        return id
      }
      guard let id else { return statuses.finish() }
      statuses.onTermination = { [weak self] _ in
        // Not here: a cancellation holds its task's lock, for which a `yield` may be waiting that holds `state`.
        Task { self?.state.withLock { $0.watchers[id] = nil } }
      }
    }
  }
}
