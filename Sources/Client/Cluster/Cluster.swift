internal import Messages
internal import Runtime
internal import Synchronization
internal import Transport

/// The connection to the cluster, shared by everything that one client has created: the link to the nodes and its loop.
final class Cluster: Sendable {
  let configuration: ClientConfiguration
  let loop: EventLoop
  /// The loop as a task executor.
  let tasks: LoopTasks
  let link: LoopBound<ClusterLink>
  private let isClosing = Atomic(false)

  init(_ configuration: ClientConfiguration, onRetry: (@Sendable (NewswireError) -> Void)?) throws {
    self.configuration = configuration
    let bootstrap = try NodeAddress.list(configuration.bootstrap)
    let tls = try Self.tls(configuration.security)
    do {
      (loop, tasks) = try ClientLoops.shared.next()
    } catch {
      throw NewswireError(.unavailable, "the client cannot start its event loop: \(error)")
    }
    link = LoopBound(
      ClusterLink(configuration, bootstrap: bootstrap, tls: tls, loop: loop, onRetry: onRetry), on: loop)
  }

  deinit {
    // Close the link asynchronously, because it may be in use right now.
    loop.execute { [link] in link.value.close() }
  }

  private static func tls(_ security: ClientConfiguration.Security) throws -> TLSContext? {
    guard case .tls(let authority, let certificate, let key) = security else { return nil }
    let configuration = TLSConfiguration(certificatePath: certificate, keyPath: key, nodeAuthorityPath: authority)
    do {
      return try TLSContext(.client, configuration)
    } catch {
      throw NewswireError(.invalidClientConfiguration, error.description)
    }
  }

  /// Throws if the client is closed, because nothing runs on its loop any more.
  func checkOpen() throws(NewswireError) {
    if isClosing.load(ordering: .relaxed) { throw .closed("the client") }
  }

  /// Runs `body` on the client's loop. Throws if the client is closed.
  func run<Value, Answer: Sendable>(
    _ bound: LoopBound<Value>, _ body: @escaping @Sendable (Value) throws -> Answer
  ) async throws -> Answer {
    try checkOpen()
    do {
      return try await bound.run(body)
    } catch is RuntimeError {
      throw NewswireError.closed("the client")
    }
  }

  /// Closes the link, and waits briefly so that pending operations can finish with an error.
  func close() async {
    guard !isClosing.exchange(true, ordering: .relaxed) else { return }
    await withCheckedContinuation { continuation in
      link.execute { link in
        link.close()
        link.loop.schedule(after: .milliseconds(20)) { continuation.resume() }
      }
    }
  }

  /// Calls a node with the given role, or any node if nil. Retries as long as that can help and time remains.
  ///
  /// After an attempt that may have taken effect, it retries only if the call `isIdempotent`, and tells `inDoubt`.
  func call<Request: Message, Answer: Message>(
    _ role: MetadataCache.Role?, _ method: Method<Request, Answer>, _ request: Request, timeout: Duration? = nil,
    isIdempotent: Bool = true, inDoubt: () -> Void = {}
  ) async throws -> Answer {
    if role != nil { try await learnNodes(timeout) }
    return try await call({ $0.channels(role) }, method, request, timeout: timeout, isIdempotent: isIdempotent) {
      error in
      if error.leavesOutcomeUnknown, !error.isUnprocessed {
        guard isIdempotent else {
          return NewswireError(.outcomeUnknown, "the call may or may not have taken effect: \(error.message)")
        }
        inDoubt()
      }
      let isKnown = try await self.run(self.link) { link in role.map { !link.cache.nodes($0).isEmpty } ?? true }
      guard let role else { return error }
      guard !isKnown else { return error.naming(role) }
      guard error.reason == .unsupported else { return error }
      // No node with that role was known, so another was asked. Check whether one has joined since.
      try await self.learnNodes(timeout, again: true)
      return .nobody(role)
    }
  }

  /// Looks up the cluster's nodes, unless they are known.
  private func learnNodes(_ timeout: Duration?, again: Bool = false) async throws {
    let isKnown = try await run(link) { !$0.cache.nodes.isEmpty }
    guard again || !isKnown else { return }
    let answer = try await call(nil, NewswireV1.Metadata.describeCluster, .init(), timeout: timeout)
    link.execute { $0.apply(.init(answer)) }
  }

  /// Calls the given broker, or another one that forwards the call. An `isForwardable` call uses another node once the
  /// broker is unreachable.
  func call<Request: Message, Answer: Message>(
    broker: Int32, _ method: Method<Request, Answer>, _ request: Request, timeout: Duration? = nil,
    isForwardable: Bool = false
  ) async throws -> Answer {
    let isKnown = try await run(link) { $0.cache.address(.broker, broker) != nil }
    if !isKnown { try await learnNodes(timeout, again: true) }
    // The route of the latest attempt. By its end, a detour may be over.
    let taken = Mutex<ClusterLink.Route?>(nil)
    @Sendable func channels(_ link: ClusterLink) -> [Channel] {
      let route = link.route(to: broker)
      taken.withLock { $0 = route }
      return [route.channel]
    }
    return try await call(channels, method, request, timeout: timeout) { error in
      guard let route = taken.withLock({ $0 }) else { return error }
      if isForwardable, error.reason == .unavailable {
        link.execute { $0.noteUnreachable(broker, through: route.relay) }
      }
      return route.explained(error)
    }
  }

  private func call<Request: Message, Answer: Message>(
    _ channels: @escaping @Sendable (ClusterLink) -> [Channel], _ method: Method<Request, Answer>, _ request: Request,
    timeout: Duration?, isIdempotent: Bool = true, explain: (NewswireError) async throws -> NewswireError
  ) async throws -> Answer {
    let patience = try await run(link) { $0.patience }
    let deadline = ContinuousClock.now + min(timeout ?? patience, patience)
    let pause = RetryBackoff()
    var random = SystemRandom()
    var round = 0
    // The candidates can change their order meanwhile.
    var tried: [Channel] = []
    var previous: NewswireError?
    while true {
      try Task.checkCancellation()
      let candidates = try await run(link) { link in
        try link.checkOpen()
        return channels(link)
      }
      let left = max(deadline - .now, .milliseconds(1))
      // A node that hangs must leave time for another one.
      let hasOthers = isIdempotent && candidates.count > 1
      let options = CallOptions(timeout: hasOthers ? min(left, max(left * 0.5, .seconds(5))) : left)
      let untried = candidates.filter { candidate in !tried.contains { $0 === candidate } }
      let channel = untried.first ?? candidates[0]
      let failure: NewswireError
      do {
        let answer = try await channel.unary(method, request, options: options)
        link.execute { $0.noteAnswer() }
        return answer
      } catch {
        try Task.checkCancellation()
        failure = try await explain(NewswireError(error))
      }
      guard failure.isRetriable || failure.reason == .deadlineExceeded else { throw failure }
      // Try the other nodes immediately, then pause before the next round.
      tried.append(channel)
      if untried.allSatisfy({ $0 === channel }) { (tried, round) = ([], round + 1) }
      let delay = tried.isEmpty ? pause.delay(attempt: round, using: &random) : .zero
      guard .now + delay < deadline else {
        // The last attempt had little time left, so the previous failure is more informative.
        throw failure.reason == .deadlineExceeded && previous?.reason == .unavailable ? previous! : failure
      }
      previous = failure
      link.execute { link in
        link.noteFailure(on: channel)
        link.willRetry(after: failure)
        if failure.reason == .unavailable || failure.reason == .deadlineExceeded { link.refreshNodes() }
      }
      if delay > .zero { try await Task.sleep(for: delay) }
    }
  }

  /// Brings what is known about a topic up to date, if that is possible now. Its watch would do that a moment later.
  func lookUpAgain(_ topic: String) async {
    guard (try? await run(link) { $0.cache.topics[topic] != nil }) == true,
      let answer = try? await call(
        .coordinator, NewswireV1.Metadata.describeTopics, .init(topics: [.init(topic: topic)]))
    else { return }
    try? await run(link) { $0.apply(.init(answer)) }
  }

  /// Waits until a topic and the cluster's nodes are known.
  func resolve(_ topic: String) async throws -> MetadataCache.Topic {
    let answer = PendingAnswer<MetadataCache.Topic>()
    try await run(link) { $0.resolve(topic) { answer.give($0.mapError { $0 as any Error }) } }
    return try await answer.wait()
  }
}
