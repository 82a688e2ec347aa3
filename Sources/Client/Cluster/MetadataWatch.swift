internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Watches the metadata of all topics in use through a stream from one of the nodes. Reopens the stream when it breaks
/// or when topics are added.
///
/// A node that is cut off from the cluster cannot tell that from a coordinator that is down, and only says that it is out
/// of touch. For as long as it does, the other nodes are asked in turn whether they know more.
///
/// Belongs to the client's loop.
final class MetadataWatch {
  private static let topicsMax = 1000
  private static let comparisonPause: Duration = .seconds(3)

  private unowned let link: ClusterLink
  private var topics: Set<String> = []
  /// True if a node has had no room for the last stream. The next one names no topics.
  private var wasRefused = false
  private var generation = 0
  private var call: ClientStreamCall<NewswireV1.WatchTopicsRequest, NewswireV1.WatchTopicsResponse>?
  private var timer: LoopTimer?
  private var nextComparison: LoopTimer?
  /// The node of the stream, and the one that it was last compared with.
  private var watched: NodeAddress
  private var compared: NodeAddress
  /// The nodes as the stream has described them. The client may know better from an earlier one.
  private var described = MetadataCache()
  private var failures = 0
  private var random = SystemRandom()
  private let pause = RetryBackoff(initial: .milliseconds(100), longest: .seconds(5))

  init(link: ClusterLink) {
    self.link = link
    (watched, compared) = (link.informant, link.informant)
  }

  /// How long to collect further topics before opening a stream for them. That describes all of them again.
  private var gathering: Duration { .milliseconds(20 + min(topics.count, Self.topicsMax)) }

  private var hasTooManyToName: Bool { topics.count > Self.topicsMax }

  /// Adds a topic to the watch. A stream for all topics covers it already.
  func include(_ topic: String) {
    // One malformed name would have the whole request refused.
    guard !hasTooManyToName, (try? TopicName(topic)) != nil, topics.insert(topic).inserted else { return }
    if timer == nil, !wasRefused { open(after: gathering) }
  }

  func close() {
    generation += 1
    timer?.cancel()
    nextComparison?.cancel()
    call?.cancel()
    call = nil
  }

  private func open(after delay: Duration) {
    timer = link.loop.schedule(after: delay) { [weak self] in
      guard let self, !self.link.isClosed else { return }
      self.timer = nil
      self.open()
    }
  }

  private func open() {
    generation += 1
    call?.cancel()
    watched = link.informant
    described = MetadataCache()
    let handler = Handler(watch: self, generation: generation)
    let fresh: ClientStreamCall<NewswireV1.WatchTopicsRequest, NewswireV1.WatchTopicsResponse> =
      link.channel(watched).open(NewswireV1.Metadata.watchTopics, handler: handler)
    call = fresh
    let names = wasRefused || hasTooManyToName ? [] : topics.sorted()
    // An earlier stream may have brought all topics, and nothing would keep the others up to date.
    if !names.isEmpty { link.forgetTopics(besides: topics) }
    fresh.send(.init(topics: names.map { NewswireV1.TopicReference(topic: $0) }, includeInternal: true))
    fresh.finishSending()
  }

  /// Compares at once, if the watched node has lost touch with its cluster.
  func hurry() { if nextComparison != nil { compare() } }

  private func compare(after delay: Duration) {
    nextComparison = link.loop.schedule(after: delay) { [weak self] in
      self?.compare(after: Self.comparisonPause)
      self?.compare()
    }
  }

  private func compare() {
    compared = link.node(after: compared)
    if compared == watched { compared = link.node(after: compared) }
    guard compared != watched else { return }
    let (me, other) = (LoopBound((watch: self, link: link), on: link.loop), compared)
    link.channel(other).unary(
      NewswireV1.Metadata.describeCluster, .init(), options: CallOptions(timeout: Self.comparisonPause)
    ) { result in
      let (watch, link) = me.value
      guard case .success(let response) = result, !link.isClosed else { return }
      let update = MetadataCache.Update(response.message)
      guard watch.described.isBehind(update) else { return }
      link.apply(update)
      link.replaceInformant(link.informant, by: other)
      watch.open()
    }
  }

  private func received(_ answer: NewswireV1.WatchTopicsResponse) {
    failures = 0
    if !answer.outOfTouch {
      nextComparison.take()?.cancel()
    } else if nextComparison == nil {
      // All clients hear of it at the same time, and each will need a new connection.
      compare(after: Self.comparisonPause * Double.random(in: 0...1, using: &random))
    }
    let update = MetadataCache.Update(answer)
    _ = described.apply(.init(nodes: update.nodes, progress: update.progress))
    link.apply(update)
  }

  private func ended(_ status: Status) {
    call = nil
    wasRefused = status.code == .resourceExhausted
    failures += 1
    link.replaceInformant(watched)
    guard timer == nil, !link.isClosed else { return }
    open(after: pause.delay(attempt: failures, using: &random))
  }

  /// Receives the events of one stream, and ignores them once it has been replaced.
  private final class Handler: ClientStreamHandler {
    private weak let watch: MetadataWatch?
    private let generation: Int

    init(watch: MetadataWatch, generation: Int) {
      self.watch = watch
      self.generation = generation
    }

    private var current: MetadataWatch? { watch?.generation == generation ? watch : nil }

    func onHeaders(_ metadata: Metadata) {}
    func onMessage(_ message: NewswireV1.WatchTopicsResponse) { current?.received(message) }
    func onWritable() {}
    func onClosed(_ status: Status) { current?.ended(status) }
  }
}
