internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Node
internal import Observability
internal import Partition
internal import Runtime
internal import SegmentedLog
internal import Transport

extension BrokerCalls {
  private static let pageMax = 1000
  /// A page ends with the log that takes it beyond this many segments, so that it fits into a message.
  private static let segmentsPerPageMax = 50_000

  /// `DescribeLogs`: describes the replicas and folders of this broker.
  func describeLogs(_ request: API.DescribeLogsRequest, _ context: CallContext) async throws -> API.DescribeLogsResponse
  {
    let size = try pageSize(request.pageSize, max: Self.pageMax)
    let start = try PagePosition.parse(request.pageToken)
    let wanted = try wantedPartitions(request.topics)
    let summed = try request.checksum.map { try RangeChecksum($0, wanted) }
    let share = try budget.admit(wanted?.count ?? metrics.replicas.value, .description, of: context)
    defer { withExtendedLifetime(share) {} }
    // Only the logs of this page are described: all of them would hold up the loops for every page.
    let held = await lanes.onAll { lane, completion in
      completion(wanted.map { Array($0).filter(lane.holds) } ?? lane.places)
    }
    let next = PagePosition.first(size + 1, of: held.joined(), after: start, namedBy: view.image)
    let described = await descriptions(of: next.prefix(size).map(\.place), includesSegments: request.includeSegments)
    var segmentsCount = 0
    let page = next.prefix(size).prefix { log in
      defer { segmentsCount += described[log.place]?.segments.count ?? 0 }
      return segmentsCount <= Self.segmentsPerPageMax
    }
    var logs = page.compactMap { described[$0.place] }
    if let summed, !logs.isEmpty, logs[0].error == nil { logs[0].checksum = await summed.perform(on: lanes) }
    let token = next.count > page.count ? page.last?.position.token : nil
    return API.DescribeLogsResponse(
      brokerID: id.rawValue, folders: folders.descriptions(health), logs: logs, nextPageToken: token ?? "")
  }

  /// Describes the replicas at `places`, except for those that have been removed meanwhile.
  private func descriptions(
    of places: [TopicPartition], includesSegments: Bool
  ) async -> [TopicPartition: API.LogDescription] {
    let lists = await lanes.onAll { lane, completion in
      completion(
        places.compactMap { place in lane.description(place, includesSegments: includesSegments).map { (place, $0) } })
    }
    return Dictionary(lists.joined()) { first, _ in first }
  }

  private func wantedPartitions(
    _ topics: [API.TopicPartitions]
  ) throws(Refusal) -> Set<TopicPartition>? {
    // Without metadata, no log is open: the broker would seem to have lost them all.
    let image = try view.image.unlessEmpty()
    guard !topics.isEmpty else { return nil }
    var wanted: Set<TopicPartition> = []
    var whole: Set<TopicID> = []
    for item in topics {
      let topic = try image.topic(called: item.topic, id: item.topicID)
      for partition in item.partitions { _ = try topic.state(of: partition) }
      guard !item.partitions.isEmpty || whole.insert(topic.id).inserted else { continue }
      let all = item.partitions.isEmpty ? topic.partitions.indices.map { Int32($0) } : item.partitions
      wanted.formUnion(all.map(topic.place))
    }
    return wanted
  }
}

/// Where a log comes in the pages of `DescribeLogs`, which are ordered by topic name and partition.
struct PagePosition: Equatable {
  let topic: String
  let partition: Int32

  var token: String { "\(partition) \(topic)" }

  /// The position that a page token names; without a token, one before all logs.
  static func parse(_ token: String) throws(Refusal) -> PagePosition {
    guard !token.isEmpty else { return PagePosition(topic: "", partition: -1) }
    let parts = token.split(separator: " ", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2, let partition = Int32(parts[0]) else {
      throw Refusal(.invalidRequest, "page_token is invalid", field: "page_token")
    }
    return PagePosition(topic: String(parts[1]), partition: partition)
  }

  /// The first `count` of `places` after `start`, in order. Logs whose topic has just been deleted have no name.
  static func first(
    _ count: Int, of places: some Sequence<TopicPartition>, after start: PagePosition, namedBy image: MetadataImage
  ) -> [(position: PagePosition, place: TopicPartition)] {
    let topics = Dictionary(grouping: places, by: \.topic)
      .map { (name: image.topic($0.key)?.name.description ?? "", places: $0.value) }
      .filter { $0.name >= start.topic }
    var found: [(position: PagePosition, place: TopicPartition)] = []
    for (name, places) in topics.sorted(by: { $0.name < $1.name }) where found.count < count {
      let later = name == start.topic ? places.filter { $0.partition.rawValue > start.partition } : places
      found += later.sorted().prefix(count - found.count).map {
        (PagePosition(topic: name, partition: $0.partition.rawValue), $0)
      }
    }
    return found
  }
}

extension LocalPartition {
  fileprivate func description(includesSegments: Bool, scrub: ScrubRun?) -> NewswireV1.LogDescription {
    NewswireV1.LogDescription(
      topic: state.topic.description, topicID: place.topic.bytes, partition: place.partition.rawValue,
      folderID: folder.bytes, leader: state.leaderEpoch != nil, leaderEpoch: state.knownEpoch?.rawValue ?? 0,
      sizeBytes: Int64(log.sizeInBytes), logStartOffset: log.logStartOffset.rawValue,
      logEndOffset: log.logEndOffset.rawValue, highWatermark: state.knownWatermark.rawValue,
      syncedOffset: log.syncedEndOffset.rawValue, segmentCount: Int32(log.segmentsCount),
      segments: includesSegments ? log.segments.map(NewswireV1.SegmentDescription.init) : [],
      lastEpoch: log.epochs.latest?.rawValue ?? -1, error: problem.map { NewswireV1.ErrorDetail($0) },
      compaction: compaction, scrub: scrub.map { NewswireV1.LogScrub($0) }, partlyReadable: isPartlyReadable)
  }

  private var compaction: NewswireV1.LogCompaction? {
    let debt = log.compactionDebt(now: wallClock(), highWatermark: state.knownWatermark)
    // Replicas still differ in their compacted parts after the topic's policy has changed.
    guard debt != nil || log.cleaned.comparedEnd > log.logStartOffset else { return nil }
    return NewswireV1.LogCompaction(
      cleanedEndOffset: log.cleaned.cleanedEnd.rawValue, comparedEndOffset: log.cleaned.comparedEnd.rawValue,
      dirtyBytes: Int64(debt?.dirtyBytes ?? 0), dirtyRatio: debt?.dirtyRatio ?? 0,
      run: log.compactionRun.map { NewswireV1.CompactionRun($0, of: state.name) })
  }
}

extension NewswireV1.LogScrub {
  fileprivate init(_ run: ScrubRun) {
    self.init(
      startedMs: run.startedAt.rawValue, endedMs: run.endedAt?.rawValue ?? 0, readBytes: Int64(run.readBytes),
      mendedCount: run.mendedCount)
  }
}

extension NewswireV1.CompactionRun {
  fileprivate init(_ run: CompactionRun, of place: String) {
    self.init(
      startedMs: run.startedAt.rawValue, endedMs: run.endedAt?.rawValue ?? 0, passes: Int32(clamping: run.passes),
      targetEndOffset: run.targetEnd.rawValue, passBytes: Int64(run.passBytes), readBytes: Int64(run.readBytes),
      writtenBytes: Int64(run.writtenBytes), replacedBytes: Int64(run.replacedBytes),
      recordCount: Int64(run.recordsCount), removedCount: Int64(run.removedCount),
      error: run.failure.map { NewswireV1.ErrorDetail($0.refusal(place)) }, passDirtyBytes: Int64(run.passDirtyBytes))
  }
}

extension BrokerLane {
  fileprivate func holds(_ place: TopicPartition) -> Bool { replica(of: place) != nil || failures[place] != nil }

  fileprivate var places: [TopicPartition] { partitions.keys + failures.keys.filter { replica(of: $0) == nil } }

  /// Describes the replica, also if its log could not be opened; nil if it is not on this lane.
  fileprivate func description(_ place: TopicPartition, includesSegments: Bool) -> NewswireV1.LogDescription? {
    if let replica = replica(of: place) {
      return replica.description(includesSegments: includesSegments, scrub: scrubber.run(of: place))
    }
    guard let failure = failures[place] else { return nil }
    var description = NewswireV1.LogDescription(
      topic: image.topic(place.topic)?.name.description ?? "", topicID: place.topic.bytes,
      partition: place.partition.rawValue)
    description.error = .init(failure)
    return description
  }
}

extension NewswireV1.SegmentDescription {
  fileprivate init(_ segment: SegmentSummary) {
    self.init(
      baseOffset: segment.offsets.lowerBound.rawValue, endOffset: segment.offsets.upperBound.rawValue,
      sizeBytes: Int64(segment.sizeInBytes), maxTimestampMs: segment.newest?.rawValue ?? 0, active: segment.isActive)
  }
}

extension BrokerFolders {
  fileprivate func descriptions(_ health: DiskHealth) -> [NewswireV1.LogFolder] {
    let atWork = all.map { folder in
      let space = try? folder.space()
      return NewswireV1.LogFolder(
        folderID: folder.id.bytes, path: folder.path, totalBytes: Int64(space?.total ?? 0),
        freeBytes: Int64(space?.free ?? 0), error: health.problem(of: folder.id).map { NewswireV1.ErrorDetail($0) })
    }
    let others = leftOut.map { folder in
      NewswireV1.LogFolder(
        path: folder.path, error: NewswireV1.ErrorDetail(folder.failure.refusal("not opened at the start")))
    }
    return (atWork + others).sorted { $0.path < $1.path }
  }
}
