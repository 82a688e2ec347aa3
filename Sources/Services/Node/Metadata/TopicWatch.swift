internal import ClusterMetadata
internal import Messages
internal import Model

/// Tracks what a `WatchTopics` caller has been told, to send only changes. That is an image of the metadata, which
/// watchers share, so a watch takes no memory for its topics.
struct TopicWatch {
  private typealias API = NewswireV1
  /// The watched topics that may have changed, those that are gone, and the references that have just lost theirs.
  private typealias Survey = (wanted: [Topic], gone: [Topic], unknown: [NewswireV1.TopicReference])
  /// The maximum numbers of topics and partitions per message, to stay far below the message size limit.
  private static let topicsPerAnswer = 200
  private static let partitionsPerAnswer = 20_000

  private let request: NewswireV1.WatchTopicsRequest
  private let listener: String
  /// The metadata last sent.
  private var before = MetadataImage()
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
      request.topics.isEmpty
      ? surveyAll(in: image, haveBrokersChanged: haveBrokersChanged) : surveyNamed(in: image, isFirst: isFirst)
    let changed = wanted.filter {
      before.topic($0.id) != $0 || haveBrokersChanged && hasOtherOfflineReplicas($0, in: image)
    }
    before = image

    let descriptions = changed.map { image.description(of: $0) } + unknown.map { image.topicDescription($0) }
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

  private func surveyNamed(in image: MetadataImage, isFirst: Bool) -> Survey {
    var (found, gone, unknown): Survey = ([], [], [])
    var seen: Set<TopicID> = []
    for reference in request.topics {
      let (topic, former) = (image.topic(reference), before.topic(reference))
      if let topic, seen.insert(topic.id).inserted { found.append(topic) }
      if let former, former.id != topic?.id, seen.insert(former.id).inserted { gone.append(former) }
      if topic == nil, isFirst || former != nil { unknown.append(reference) }
    }
    return (found, gone.sorted { $0.name < $1.name }, unknown)
  }
}
