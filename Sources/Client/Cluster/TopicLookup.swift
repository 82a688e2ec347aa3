internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Looks up topics that a caller is waiting for or whose leaders may have changed.
///
/// Belongs to the client's loop. There is at most one request per topic at a time. Pending requests keep the link
/// alive.
final class TopicLookup {
  typealias Completion = (Result<MetadataCache.Topic, NewswireError>) -> Void

  private struct Waiting {
    var completions: [Completion] = []
    /// Until when to retry although the topic is reported not to exist.
    var patience: Instant
    /// Until when to retry after any other failure.
    var deadline: Instant
  }

  private static let refreshPause: Duration = .milliseconds(100)

  private unowned let link: ClusterLink
  private var waiting: [String: Waiting] = [:]
  private var asked: Set<String> = []
  private var askedAt: [String: Instant] = [:]
  private var isAskingForNodes = false
  private var attempts = 0
  private let pause = RetryBackoff()
  private var random = SystemRandom()

  init(link: ClusterLink) { self.link = link }

  func resolve(_ topic: String, _ completion: @escaping Completion) {
    if let known = link.cache.topics[topic], !link.cache.nodes.isEmpty { return completion(.success(known)) }
    let now = link.loop.now
    waiting[
      topic,
      default: Waiting(
        patience: now + link.configuration.unknownTopicPatience, deadline: now + link.patience)
    ].completions.append(completion)
    if link.cache.nodes.isEmpty { askForNodes() }
    ask(for: topic)
  }

  func refresh(_ topic: String) {
    let now = link.loop.now
    let earliest = (askedAt[topic] ?? Instant(0)) + Self.refreshPause
    guard !asked.contains(topic) else { return }
    if askedAt[topic] == nil || earliest <= now {
      ask(for: topic)
    } else {
      asked.insert(topic)
      link.loop.schedule(after: earliest - now) { [weak self] in
        self?.asked.remove(topic)
        self?.ask(for: topic)
      }
    }
  }

  /// Completes the lookups whose topics have become known, from whatever source.
  func metadataChanged() {
    guard !link.cache.nodes.isEmpty else { return }
    for topic in waiting.keys.filter({ link.cache.topics[$0] != nil }).sorted() {
      if let known = link.cache.topics[topic] { finish(topic, .success(known)) }
    }
  }

  func close() {
    for topic in waiting.keys.sorted() { finish(topic, .failure(.closed("the client"))) }
  }

  // MARK: -

  private func finish(_ topic: String, _ result: Result<MetadataCache.Topic, NewswireError>) {
    for completion in waiting.removeValue(forKey: topic)?.completions ?? [] { completion(result) }
  }

  private func ask(for topic: String) {
    guard !link.isClosed, asked.insert(topic).inserted else { return }
    askedAt[topic] = link.loop.now
    let request = NewswireV1.DescribeTopicsRequest(topics: [.init(topic: topic)])
    let me = LoopBound((lookup: self, link: link), on: link.loop)
    let node = link.informant
    link.channel(node).unary(
      NewswireV1.Metadata.describeTopics, request, options: CallOptions(timeout: .seconds(5))
    ) { result in
      me.value.lookup.answered(topic, by: node, result)
    }
  }

  private func answered(
    _ topic: String, by node: NodeAddress, _ result: Result<Response<NewswireV1.DescribeTopicsResponse>, Status>
  ) {
    asked.remove(topic)
    switch result {
    case .success(let response):
      let update = MetadataCache.Update(response.message)
      if let refusal = response.message.topics.first(where: { $0.topic == topic })?.error {
        // The node has not heard of the topic yet, and may be cut off. It must not end the topic's readers.
        if let progress = update.progress, link.cache.isNewer(topic, than: progress) {
          return link.replaceInformant(node)
        }
        failed(topic, NewswireError(refusal))
      } else {
        attempts = 0
        link.apply(update)
        guard waiting[topic] != nil else { return }
        if link.cache.nodes.isEmpty { return askForNodes() }
        // The node is behind, and has described a topic that is known to be deleted.
        failed(topic, NewswireError(.unknownTopic, "topic \(topic) has been deleted"))
      }
    case .failure(let status):
      link.replaceInformant(node)
      failed(topic, NewswireError(status))
    }
  }

  private func failed(_ topic: String, _ error: NewswireError) {
    guard let waiter = waiting[topic] else {
      if error.reason == .unknownTopic { link.noteUnknown(topic) }
      return
    }
    let now = link.loop.now
    let isUnknown = error.reason == .unknownTopic
    let isWorthwhile = isUnknown ? now < waiter.patience : error.isRetriable && now < waiter.deadline
    guard isWorthwhile else {
      finish(topic, .failure(error))
      if isUnknown { link.noteUnknown(topic) }
      return
    }
    if isUnknown { link.doubtInformant() } else { attempts += 1 }
    link.willRetry(after: error)
    again { $0.ask(for: topic) }
  }

  /// Looks up the cluster's nodes, unless that is under way.
  func askForNodes() {
    guard !isAskingForNodes, !link.isClosed else { return }
    isAskingForNodes = true
    let me = LoopBound((lookup: self, link: link), on: link.loop)
    let node = link.informant
    link.channel(node).unary(
      NewswireV1.Metadata.describeCluster, .init(), options: CallOptions(timeout: .seconds(5))
    ) { result in
      let (me, link) = me.value
      me.isAskingForNodes = false
      switch result {
      case .success(let response): link.apply(.init(response.message))
      case .failure(let status):
        link.replaceInformant(node)
        me.nodesFailed(NewswireError(status))
      }
      guard link.cache.nodes.isEmpty, !me.waiting.isEmpty else { return }
      me.again { $0.askForNodes() }
    }
  }

  private func nodesFailed(_ error: NewswireError) {
    attempts += 1
    link.willRetry(after: error)
    for topic in waiting.keys.sorted() where !error.isRetriable || waiting[topic]!.deadline <= link.loop.now {
      finish(topic, .failure(error))
    }
  }

  private func again(_ body: @escaping (TopicLookup) -> Void) {
    let delay = pause.delay(attempt: min(attempts + 1, 5), using: &random)
    link.loop.schedule(after: delay) { [weak self] in
      if let self { body(self) }
    }
  }
}
