internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// The link to the cluster's nodes: the channels to them, the metadata cache and what keeps it up to date.
///
/// Belongs to the client's loop. `MetadataCache` decides which metadata to accept; this class does the I/O.
final class ClusterLink {
  /// A route to a broker.
  struct Route {
    let channel: Channel
    /// False if another node forwards the calls.
    let isDirect: Bool
    /// The broker that forwards them, if it is a known one.
    var relay: Int32?

    /// Explains a failure on this route. Calls go to a node that is not a broker only if no broker is known, so its
    /// "unsupported" means that there is none.
    func explained(_ error: NewswireError) -> NewswireError {
      error.reason == .unsupported && !isDirect ? .nobody(.broker) : error
    }
  }

  /// How long to avoid an unreachable broker and reach it through another node.
  private static let detour: Duration = .seconds(3)
  /// How long a call through another node may take before that is reported.
  static let detourPatience: Duration = .seconds(3)
  /// How long the first connection may take before the other bootstrap nodes are tried alongside.
  private static let headStart: Duration = .milliseconds(300)

  let configuration: ClientConfiguration
  let loop: EventLoop
  private(set) var cache = MetadataCache()
  private(set) var isClosed = false
  /// True once a node has returned metadata.
  private var hasContact = false
  /// True once a node has answered any call. The client may still know no other nodes.
  private var hasAnswer = false
  private var isRaceScheduled = false
  private let bootstrap: [NodeAddress]
  private let tls: TLSContext?
  private var channels: [NodeAddress: Channel] = [:]
  private var detours: [NodeAddress: Instant] = [:]
  /// The last broker through which another one could not be reached. Detours go through the one after it.
  private var failedRelay: Int32?
  /// The direct routes looked up since the nodes last changed.
  private var directRoutes: [Int32: Route] = [:]
  /// The streams for small writes on those routes.
  private var produceStreams: [Int32: SharedProduceStream] = [:]
  private var listeners: [Int: (MetadataCache.Change) -> Void] = [:]
  /// Topics with leaders from refusals, of which the listeners have not been told yet.
  private var learned: Set<String> = []
  private var nextListener = 0
  /// The node that is asked for metadata, until it fails or falls behind.
  private(set) var informant: NodeAddress
  private var closers: [Int: () -> Void] = [:]
  private let onRetry: (@Sendable (NewswireError) -> Void)?
  private lazy var topics = TopicLookup(link: self)
  private lazy var watch = MetadataWatch(link: self)

  init(
    _ configuration: ClientConfiguration, bootstrap: [NodeAddress], tls: TLSContext?, loop: EventLoop,
    onRetry: (@Sendable (NewswireError) -> Void)?
  ) {
    self.configuration = configuration
    self.bootstrap = bootstrap
    informant = bootstrap[0]
    self.tls = tls
    self.loop = loop
    self.onRetry = onRetry
  }

  func checkOpen() throws(NewswireError) {
    if isClosed { throw .closed("the client") }
  }

  /// How long to retry a call by default.
  var patience: Duration {
    let usual = configuration.requestTimeout
    return hasContact || hasAnswer ? usual : min(usual, configuration.connectTimeout)
  }

  /// Reports a failure that will be retried.
  func willRetry(after error: NewswireError) { onRetry?(error) }

  // MARK: Channels

  /// The channel to an address, opened if necessary.
  func channel(_ address: NodeAddress) -> Channel {
    if !hasContact { raceBootstrapSoon() }
    return open(address)
  }

  private func open(_ address: NodeAddress) -> Channel {
    if let channel = channels[address] { return channel }
    var options = ChannelOptions()
    // Short enough to reach another node in time if one accepts connections but hangs.
    options.connectTimeout = .seconds(3)
    options.backoff = .init(initial: .milliseconds(100), max: .seconds(2))
    options.streamWindowBytes = 4 << 20
    options.connectionWindowBytes = 32 << 20
    options.closeGrace = .zero
    // Compaction can enlarge a batch that was compressed well, at worst to the 64 MiB of its records.
    options.messageBytesMax = 65 << 20
    // Consumers limit what they receive, and an application may keep it for as long as it likes.
    options.usesMemoryBudget = false
    // A node that hangs cannot say that others have taken over. Any incoming data counts as a sign of life.
    options.keepaliveInterval = .seconds(2)
    options.keepaliveTimeout = .seconds(2)
    options.userAgent = "newswire-swift/1.0"
    let channel = Channel(host: address.host, port: address.port, tls: tls, loop: loop, options: options)
    if isClosed { channel.close() } else { channels[address] = channel }
    return channel
  }

  /// Calls all bootstrap nodes unless the informant is connected soon. One after the other, a few that hang would use
  /// up the time for the first contact.
  private func raceBootstrapSoon() {
    guard bootstrap.count > 1, !isRaceScheduled else { return }
    isRaceScheduled = true
    loop.schedule(after: Self.headStart) { [weak self] in
      guard let self else { return }
      isRaceScheduled = false
      guard !isClosed, !hasContact, channels[informant]?.isReady != true else { return }
      let me = LoopBound(self, on: loop)
      for address in bootstrap where address != informant {
        open(address).unary(NewswireV1.Metadata.describeCluster, .init(), options: CallOptions(timeout: .seconds(5))) {
          if case .success = $0 { me.value.hasWonRace(address) }
        }
      }
    }
  }

  /// Makes a node the informant, and fails the calls that wait for a connection elsewhere. They are retried.
  private func hasWonRace(_ address: NodeAddress) {
    guard !hasContact, channels[informant]?.isReady != true else { return }
    informant = address
    for (other, channel) in channels where !channel.isReady { channels.removeValue(forKey: other)?.close() }
  }

  /// The nodes to ask, in order of preference: those with the given role, or, if none is known or `role` is nil, the
  /// informant, the bootstrap nodes and then all others.
  func channels(_ role: MetadataCache.Role?) -> [Channel] {
    let known = role.map { cache.nodes($0).map(\.address) } ?? []
    guard known.isEmpty else { return known.map { channel($0) } }
    let all = bootstrap + knownElsewhere
    return (all.filter { $0 == informant } + all.filter { $0 != informant }).map { channel($0) }
  }

  /// The node whose turn comes after `address`.
  func node(after address: NodeAddress) -> NodeAddress {
    var seen: Set<NodeAddress> = []
    let all = (bootstrap + knownElsewhere).filter { seen.insert($0).inserted }
    return all[all.firstIndex(of: address).map { ($0 + 1) % all.count } ?? 0]
  }

  /// Stops asking a node for metadata, in favour of `other` or else the next one.
  func replaceInformant(_ address: NodeAddress, by other: NodeAddress? = nil) {
    if informant == address { informant = other ?? node(after: address) }
  }

  /// Notes that a call has been answered.
  func noteAnswer() { hasAnswer = true }

  /// Notes that a call has failed. Before the first contact, another node gets its turn, and may have to race.
  func noteFailure(on channel: Channel) {
    if !hasContact, channels[informant] === channel { replaceInformant(informant) }
  }

  /// Called when the informant does not know a topic that is waited for. It may be cut off.
  func doubtInformant() { watch.hurry() }

  private var knownElsewhere: [NodeAddress] {
    cache.nodes.filter(\.isActive).map(\.address).filter { !bootstrap.contains($0) }
  }

  /// The route to the broker with this ID.
  func route(to broker: Int32) -> Route {
    if !detours.isEmpty { detours = detours.filter { $0.value > loop.now } }
    if detours.isEmpty, let known = directRoutes[broker] { return known }
    let address = cache.address(.broker, broker)
    if let address, detours[address] == nil {
      let route = Route(channel: channel(address), isDirect: true)
      if !isClosed { directRoutes[broker] = route }
      return route
    }
    let others = cache.nodes(.broker).filter { $0.id != broker && $0.isActive && detours[$0.address] == nil }
    if let relay = others.first(where: { $0.id > failedRelay ?? .min }) ?? others.first {
      return Route(channel: channel(relay.address), isDirect: false, relay: relay.id)
    }
    return Route(channel: channel(address ?? informant), isDirect: address != nil)
  }

  /// The stream for small writes to a broker, which `channel` leads to directly; nil if it has failed.
  func produceStream(to broker: Int32, on channel: Channel) -> SharedProduceStream? {
    if let known = produceStreams[broker], known.isCurrent { return known.takesRequests ? known : nil }
    let stream = SharedProduceStream(on: channel, options: CallOptions(metadata: CallMetadata.direct))
    produceStreams[broker] = stream
    return stream
  }

  /// Notes that a broker could not be reached, directly or through a `relay`. The latter must not prolong the detour: the
  /// relay may be the only one that is out of reach.
  func noteUnreachable(_ broker: Int32, through relay: Int32?) {
    guard relay == nil else { return failedRelay = relay }
    guard let address = cache.address(.broker, broker) else { return }
    if cache.nodes(.broker).contains(where: { $0.id != broker }) { detours[address] = loop.now + Self.detour }
  }

  /// Reports a call that has waited in another broker for `detourPatience`. That retries for long, without a word.
  func noteStuck(_ partition: TopicPartition, around broker: Int32) {
    willRetry(
      after: NewswireError(
        .unavailable,
        "broker \(broker) cannot be reached, and another one has no answer for partition \(partition) yet",
        isRetriable: true))
  }

  // MARK: Metadata

  /// Applies new metadata and notifies the listeners.
  func apply(_ update: MetadataCache.Update) {
    hasContact = true
    let changes = cache.apply(update)
    if changes.contains(.nodes) { forgetChannels() }
    tell(changes)
    topics.metadataChanged()
  }

  /// Handles a node's answer that a topic does not exist.
  func noteUnknown(_ topic: String) {
    cache.drop(topic)
    tell([.deleted(topic)])
  }

  /// Forgets topics that nobody uses, so that they are looked up when somebody does.
  func forgetTopics(besides used: Set<String>) {
    for topic in cache.topics.keys.filter({ !used.contains($0) }) { cache.drop(topic) }
  }

  /// Closes the channels to nodes that no longer exist.
  private func forgetChannels() {
    directRoutes = [:]
    produceStreams = [:]
    let known = Set(cache.nodes.map(\.address)).union(bootstrap)
    for address in channels.keys where !known.contains(address) { channels.removeValue(forKey: address)?.close() }
    detours = detours.filter { known.contains($0.key) && $0.value > loop.now }
  }

  /// Learns the current leader from a broker's refusal, if it names one.
  func learn(_ partition: TopicPartition, from error: NewswireError) {
    guard let leader = error.namedLeader,
      cache.learn(partition, leader: leader.id, leaderEpoch: leader.epoch, topicID: error.metadata["topic_id"])
    else { return }
    // Listeners go through all partitions of a topic, and thousands may be refused together.
    if learned.isEmpty { loop.schedule(after: .zero) { [weak self] in self?.tellLearned() } }
    learned.insert(partition.topic)
  }

  private func tellLearned() {
    let names = learned.sorted()
    learned = []
    if !isClosed { tell(names.map { .topic($0) }) }
  }

  private func tell(_ changes: [MetadataCache.Change]) {
    for change in changes {
      for id in listeners.keys.sorted() { listeners[id]?(change) }
    }
  }

  /// Calls `listener` on the loop after each change, until `unlisten` is called with the returned ID.
  func listen(_ listener: @escaping (MetadataCache.Change) -> Void) -> Int {
    nextListener += 1
    listeners[nextListener] = listener
    return nextListener
  }

  func unlisten(_ id: Int) { listeners[id] = nil }

  /// Waits until a topic and the cluster's nodes are known. Listeners are notified of later changes to the topic.
  func resolve(_ topic: String, _ completion: @escaping (Result<MetadataCache.Topic, NewswireError>) -> Void) {
    guard !isClosed else { return completion(.failure(.closed("the client"))) }
    watch.include(topic)
    topics.resolve(topic, completion)
  }

  /// Looks up where the known nodes are now. Nothing else tells a client that watches no topic.
  func refreshNodes() { if !cache.nodes.isEmpty { topics.askForNodes() } }

  /// Looks up the topic's current leaders, at a limited rate.
  func refresh(_ topic: String) {
    guard !isClosed else { return }
    if onRetry != nil, let partition = cache.leaderless(topic) {
      willRetry(
        after: NewswireError(
          .leaderNotAvailable,
          "partition \(partition) has no leader: the brokers that hold it are down, or have lost records",
          isRetriable: true))
    }
    watch.include(topic)
    topics.refresh(topic)
  }

  // MARK: End

  /// Calls `closer` when the client closes, or soon if it has, until `removeCloser` is called with the returned ID.
  func addCloser(_ closer: @escaping () -> Void) -> Int {
    nextListener += 1
    if isClosed {
      let id = nextListener
      loop.schedule(after: .zero) { [weak self] in self?.closers.removeValue(forKey: id)?() }
    }
    closers[nextListener] = closer
    return nextListener
  }

  func removeCloser(_ id: Int) { closers[id] = nil }

  func close() {
    guard !isClosed else { return }
    isClosed = true
    while let id = closers.keys.min() { closers.removeValue(forKey: id)?() }
    listeners = [:]
    topics.close()
    watch.close()
    for channel in channels.values { channel.close() }
    channels = [:]
    directRoutes = [:]
  }
}
