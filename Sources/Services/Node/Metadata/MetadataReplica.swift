internal import Bytes
internal import ClusterMetadata
internal import Messages
internal import Model
public import Observability
public import Transport

/// Keeps a `MetadataView` up to date from the coordinator's feed, for as long as its task runs.
///
/// After an interruption it rejoins the feed where it left off. The coordinator then sends what has been committed
/// since, or a snapshot if it no longer has those records.
public struct MetadataReplica: Sendable {
  private let view: MetadataView
  private let coordinators: Channel
  private let logger: Logger
  private static let retryAfter = Duration.milliseconds(200)

  /// Creates a replica that updates `view` from the coordinators behind a channel.
  public init(view: MetadataView, coordinators: Channel, logger: Logger) {
    self.view = view
    self.coordinators = coordinators
    self.logger = logger
  }

  /// Follows the feed until the task is cancelled. Throws only errors that no retry can fix: a record that this program
  /// does not understand, or other metadata than the node has had.
  public func run() async throws {
    var last = LastRecord()
    while !Task.isCancelled {
      do {
        try await follow(&last)
      } catch let error as MetadataRecordError {
        throw error
      } catch is CancellationError {
        return
      } catch let status as Status where status.refusal?.reason == .clusterMismatch {
        guard status.refusal?.metadata["cluster_id"] != nil, view.image.isInUse else { throw status }
        logger.once(
          key: "another cluster", .error,
          "the coordinator belongs to another cluster: if it has lost its data folder, mount or restore that",
          ["cause": "\(status.message)"])
      } catch {
        logger.once(
          key: "feed \(error)", every: .seconds(60), .info, "metadata feed interrupted", ["cause": "\(error)"])
      }
      try? await Task.sleep(for: Self.retryAfter)
    }
  }

  /// The latest record received and the offset after it. They show whether a coordinator has the same history.
  private struct LastRecord {
    var end = MetadataOffset.zero
    var bytes: [UInt8] = []
  }

  private func follow(_ last: inout LastRecord) async throws {
    var told = MetadataAssembler(view.image)
    let request = NewswireInternalV1.WatchMetadataRequest(
      clusterID: told.image.cluster?.id.bytes ?? [], nextOffset: told.image.endOffset.rawValue,
      lastRecord: last.end == told.image.endOffset ? last.bytes : [], recoveryEpoch: told.image.recoveryEpoch.rawValue)
    let stream = coordinators.stream(
      NewswireInternalV1.MetadataFeed.watchMetadata, options: CallOptions(waitForReady: true))
    defer { stream.cancel() }
    try await stream.send(request)
    stream.finishSending()
    for try await response in stream {
      let records = try response.records.map { try MetadataCodec.decode(ByteSlice($0)) }
      let base = MetadataOffset(response.baseOffset)
      let committed = MetadataOffset(response.committedOffset)
      if response.snapshot {
        let part = MetadataAssembler.Part(isFirst: response.snapshotStart, isLast: response.snapshotEnd)
        if let image = told.take(snapshot: records, part, endOffset: base) { try publish(image) }
      } else {
        guard base == told.image.endOffset else {
          throw Status(.internal, "the metadata feed skips from offset \(told.image.endOffset) to \(base)")
        }
        if let image = told.take(records, committed: committed) { try publish(image) }
        if let bytes = response.records.last { last = LastRecord(end: told.image.endOffset, bytes: bytes) }
      }
    }
  }

  private func publish(_ image: MetadataImage) throws(Status) {
    try image.checkTopics(since: view.image)
    view.publish(image)
  }
}

extension MetadataImage {
  /// Throws if a topic has no partitions, which everything else relies on. The feed is then read again from `earlier` on.
  func checkTopics(since earlier: MetadataImage) throws(Status) {
    guard let empty = topicChanges(since: earlier).changed.first(where: \.partitions.isEmpty) else { return }
    throw Status(.internal, "the metadata feed has no partitions for the topic \(empty.name)")
  }

  /// False for a cluster without user topics, which may have been created by accident: nodes must be able to leave it.
  var isInUse: Bool { topics(limit: 2).contains { !$0.name.isInternal } }
}
