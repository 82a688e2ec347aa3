internal import ClusterMetadata
internal import Messages
internal import Model

/// Tracks what a `WatchTopics` caller has been told, to send only changes.
struct TopicWatch {
  private typealias API = NewswireV1
  /// The watched topics that may have changed, those that are gone, and the references to none.
  private typealias Survey = (wanted: [Topic], gone: [Topic], unknown: [NewswireV1.TopicReference])
  /// The maximum numbers of topics and partitions per message, to stay far below the message size limit.
  private static let topicsPerAnswer = 200
  private static let partitionsPerAnswer = 20_000

  private let request: NewswireV1.WatchTopicsRequest
  private let listener: String
  private var told: [TopicID: Topic] = [:]
  /// The metadata last sent.
  private var before = MetadataImage()
  private var missing: Set<NewswireV1.TopicReference> = []
  private var nodes: [NewswireV1.Node] = []
  private var wasOutOfTouch = false

  init(request: NewswireV1.WatchTopicsRequest, listener: String) {
    self.request = request
    self.listener = listener
  }

  /// The messages that update the watcher to `image`. The last one of the first update completes the initial picture.
  mutating func news(in image: MetadataImage, isOutOfTouch: Bool, isFirst: Bool) -> [NewswireV1.WatchTopicsResponse] {
    let haveBrokersChanged = image.brokers != before.brokers
    let (wanted, gone, unknown) =
      request.topics.isEmpty ? surveyAll(in: image, haveBrokersChanged: haveBrokersChanged) : surveyNamed(in: image)
    let changed = wanted.filter { told[$0.id] != $0 || haveBrokersChanged && hasOtherOfflineReplicas($0, in: image) }
    before = image
    let newlyUnknown = unknown.filter { !missing.contains($0) }
    missing = Set(unknown)
    for topic in gone { told[topic.id] = nil }
    for topic in changed { told[topic.id] = topic }

    let descriptions = changed.map { image.description(of: $0) } + newlyUnknown.map { image.topicDescription($0) }
    let nodesNow = image.nodeDescriptions(listener: listener)
    let nodesChanged = nodesNow != nodes
    nodes = nodesNow
    let touchChanged = isOutOfTouch != wasOutOfTouch
    wasOutOfTouch = isOutOfTouch
    guard isFirst || nodesChanged || touchChanged || !descriptions.isEmpty || !gone.isEmpty else { return [] }

    var answers = Self.answers(with: descriptions)
    answers[0].nodes = isFirst || nodesChanged ? nodesNow : []
    answers[0].clusterID = image.cluster?.id.description ?? ""
    let last = answers.count - 1
    answers[last].deletedTopics = gone.map { API.TopicReference(topic: $0.name.description, topicID: $0.id.bytes) }
    for index in answers.indices {
      answers[index].complete = !isFirst || index == last
      answers[index].metadataOffset = image.endOffset.rawValue
      answers[index].recoveryEpoch = image.recoveryEpoch.rawValue
      answers[index].outOfTouch = isOutOfTouch
    }
    return answers
  }

  private func hasOtherOfflineReplicas(_ topic: Topic, in image: MetadataImage) -> Bool {
    topic.partitions.contains { $0.replicas.contains { image.isOffline($0) != before.isOffline($0) } }
  }

  /// Divides the descriptions among as few messages as possible, at least one.
  private static func answers(with descriptions: [NewswireV1.TopicDescription]) -> [NewswireV1.WatchTopicsResponse] {
    var (full, last, partitionCount) = ([API.WatchTopicsResponse](), API.WatchTopicsResponse(), 0)
    for topic in descriptions {
      partitionCount += topic.partitions.count
      if last.topics.count == topicsPerAnswer || partitionCount > partitionsPerAnswer && !last.topics.isEmpty {
        full.append(last)
        (last, partitionCount) = (API.WatchTopicsResponse(), topic.partitions.count)
      }
      last.topics.append(topic)
    }
    return full + [last]
  }

  private func surveyAll(in image: MetadataImage, haveBrokersChanged: Bool) -> Survey {
    func isWanted(_ topic: Topic) -> Bool { request.includeInternal || !topic.name.isInternal }
    let changes = image.topicChanges(since: before)
    let candidates = haveBrokersChanged ? image.topics(limit: .max) : changes.changed
    return (candidates.filter(isWanted), changes.deleted.filter(isWanted), [])
  }

  private func surveyNamed(in image: MetadataImage) -> Survey {
    var found: [Topic] = []
    var unknown: [NewswireV1.TopicReference] = []
    var seen: Set<TopicID> = []
    for reference in request.topics {
      guard let topic = image.topic(reference) else {
        unknown.append(reference)
        continue
      }
      if seen.insert(topic.id).inserted { found.append(topic) }
    }
    return (found, told.values.filter { !seen.contains($0.id) }.sorted { $0.name < $1.name }, unknown)
  }
}
