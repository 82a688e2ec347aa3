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
    let wanted = try wantedPartitions(request.topics)
    let summed = try request.checksum.map { try RangeChecksum($0, wanted) }
    let share = try budget.admit(wanted?.count ?? metrics.replicas.value, .description, of: context)
    defer { withExtendedLifetime(share) {} }
    let includesSegments = request.includeSegments
    let lists = await lanes.onAll { lane, completion in
      completion(
        (wanted.map(Array.init) ?? Array(lane.partitions.keys)).compactMap(lane.replica(of:)).map {
          $0.description(includesSegments: includesSegments, scrub: lane.scrubber.run(of: $0.place))
        }
          + lane.failedReplicas.filter { wanted?.contains($0.place) ?? true }.map {
            lane.description($0.place, $0.failure)
          })
    }
    var logs = lists.joined().sorted { ($0.topic, $0.partition) < ($1.topic, $1.partition) }
    if let summed, !logs.isEmpty, logs[0].error == nil { logs[0].checksum = await summed.perform(on: lanes) }
    let start = try Self.start(request.pageToken)
    let rest = logs.drop { log in start.map { ($0.topic, $0.partition) >= (log.topic, log.partition) } ?? false }
    var segmentsCount = 0
    let page = Array(
      rest.prefix(size).prefix { log in
        defer { segmentsCount += log.segments.count }
        return segmentsCount <= Self.segmentsPerPageMax
      })
    let token = rest.count > page.count ? page.last.map { "\($0.partition) \($0.topic)" } : nil
    return API.DescribeLogsResponse(
      brokerID: id.rawValue, folders: folders.descriptions(health), logs: page, nextPageToken: token ?? "")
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

  private static func start(_ token: String) throws(Refusal) -> (topic: String, partition: Int32)? {
    guard !token.isEmpty else { return nil }
    let parts = token.split(separator: " ", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2, let partition = Int32(parts[0]) else {
      throw Refusal(.invalidRequest, "page_token is invalid", field: "page_token")
    }
    return (String(parts[1]), partition)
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
  /// Describes a replica whose log could not be opened.
  fileprivate func description(_ place: TopicPartition, _ failure: Refusal) -> NewswireV1.LogDescription {
    var description = NewswireV1.LogDescription(
      topic: image.topic(place.topic)?.name.description ?? "", topicID: place.topic.bytes,
      partition: place.partition.rawValue)
    description.error = .init(failure)
    return description
  }
}

extension NewswireV1.SegmentDescription {
  fileprivate init(_ segment: PartitionLog.SegmentSummary) {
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
