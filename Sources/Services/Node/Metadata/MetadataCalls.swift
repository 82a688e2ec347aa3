public import ClusterMetadata
internal import Messages
public import Model
internal import Runtime
public import Transport

/// The `newswire.v1.Metadata` service, which every node answers from its own copy of the metadata.
public struct MetadataCalls: Sendable {
  private typealias API = NewswireV1
  private let view: MetadataView
  private static let pageSizeMax = 500
  private static let namedTopicsMax = 1000
  /// The maximum number of partitions on a page with several topics, to stay within the message size limit.
  private static let partitionsPerPageMax = 20_000
  private static let watchedTopicsMax = 10_000

  /// Creates the service on top of `view`.
  public init(view: MetadataView) {
    self.view = view
  }

  /// Registers the calls for one listener. Callers are told the addresses of that listener.
  public func register(on router: inout Router, listener: String) {
    router.unary(NewswireV1.Metadata.describeCluster) { [view] request, context in
      try view.image.unlessEmpty().clusterDescription(listener: listener, isOutOfTouch: view.isOutOfTouch)
    }
    router.unary(NewswireV1.Metadata.describeTopics) { [view] request, context in
      try describeTopics(request, in: view.image.unlessEmpty())
    }
    router.serverStreaming(NewswireV1.Metadata.watchTopics) { [self] request, writer, context in
      try await watchTopics(request, listener: listener, writer, on: context.loop)
    }
  }

  private func describeTopics(
    _ request: API.DescribeTopicsRequest, in image: MetadataImage
  ) throws(Refusal) -> API.DescribeTopicsResponse {
    let limit = try pageSize(request.pageSize, max: Self.pageSizeMax)
    guard request.topics.isEmpty else {
      guard request.topics.count <= Self.namedTopicsMax else {
        throw Refusal(.invalidRequest, "more than \(Self.namedTopicsMax) topics are named", field: "topics")
      }
      let partitionCount = request.topics.reduce(0) { $0 + (image.topic($1)?.partitions.count ?? 0) }
      guard partitionCount <= max(image.partitionCount, Self.partitionsPerPageMax) else {
        throw Refusal(.invalidRequest, "large topics are named more than once", field: "topics")
      }
      return image.answer(describing: request.topics.map { image.topicDescription($0) })
    }
    let after = try request.pageToken.isEmpty ? nil : pageStart(request.pageToken)
    var page: [Topic] = []
    var last = after
    while page.count <= limit {
      let chunk = image.topics(after: last, limit: limit + 1)
      page += chunk.filter { request.includeInternal || !$0.name.isInternal }
      guard chunk.count == limit + 1 else { break }
      last = chunk.last?.name
    }
    let shown = page.prefix(min(limit, Self.fitting(page)))
    return image.answer(
      describing: shown.map { image.description(of: $0) },
      nextPageToken: page.count > shown.count ? shown.last?.name.description ?? "" : "")
  }

  /// The number of topics that fit on one page, at least one.
  private static func fitting(_ topics: [Topic]) -> Int {
    var partitions = 0
    let end = topics.firstIndex { topic in
      partitions += topic.partitions.count
      return partitions > partitionsPerPageMax
    }
    return max(end ?? topics.count, 1)
  }

  private func pageStart(_ token: String) throws(Refusal) -> TopicName {
    do {
      return try TopicName(token)
    } catch {
      throw Refusal(.invalidRequest, "page_token is invalid", field: "page_token")
    }
  }

  /// Sends everything requested, then every change.
  private func watchTopics(
    _ request: API.WatchTopicsRequest, listener: String, _ writer: ResponseWriter<API.WatchTopicsResponse>,
    on loop: EventLoop
  ) async throws {
    guard request.topics.count <= Self.watchedTopicsMax else {
      throw Refusal(.invalidRequest, "more than \(Self.watchedTopicsMax) topics are named", field: "topics")
    }
    var image = try view.image.unlessEmpty()
    var watch = TopicWatch(request: request, listener: listener)
    var isFirst = true
    while !Task.isCancelled {
      let isOutOfTouch = view.isOutOfTouch
      let news = watch.news(in: image, isOutOfTouch: isOutOfTouch, isFirst: isFirst).map { $0.encoded() }
      for message in consume news { try await writer.write(encoded: message) }
      isFirst = false
      _ = try await view.image(after: image.endOffset, wasOutOfTouch: isOutOfTouch)
      // A change wakes every watcher, and describing a large topic takes milliseconds.
      await loop.giveWay()
      image = view.image
    }
  }
}

extension MetadataImage {
  /// This image, to answer a call from. Throws if no metadata has arrived yet: the answer would deny what exists.
  public func unlessEmpty() throws(Refusal) -> MetadataImage {
    guard cluster != nil else {
      throw Refusal(.coordinatorNotAvailable, "this node has not heard from a coordinator yet")
    }
    return self
  }

  fileprivate func answer(
    describing topics: [NewswireV1.TopicDescription], nextPageToken: String = ""
  ) -> NewswireV1.DescribeTopicsResponse {
    .init(
      topics: topics, nextPageToken: nextPageToken, metadataOffset: endOffset.rawValue,
      recoveryEpoch: recoveryEpoch.rawValue)
  }
}
