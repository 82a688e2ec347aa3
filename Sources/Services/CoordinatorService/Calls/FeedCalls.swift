internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// The `MetadataFeed` service: streams committed metadata to every node, starting where the node left off.
struct FeedCalls {
  private typealias Wire = NewswireInternalV1
  /// The maximum number of records per message.
  private static let recordsPerAnswer = 1000
  /// The approximate maximum size of a message, well below what nodes accept.
  private static let bytesPerAnswer = 1 << 20

  let host: LoopBound<MetadataHost>
  let view: MetadataView

  func register(on router: inout Router) {
    router.serverStreaming(NewswireInternalV1.MetadataFeed.watchMetadata) { [self] request, writer, context in
      // Nodes follow the metadata for as long as they live.
      defer { lost(context) }
      try await watch(request) { try await writer.write($0) }
    }
  }

  private func lost(_ context: CallContext) {
    guard let caller = context.callingNode, let number = caller.number else { return }
    switch caller.role {
    case .broker: host.execute { $0.connectionLost(.broker(BrokerID(number))) }
    case .groupCoordinator: host.execute { $0.connectionLost(.groupCoordinator(GroupCoordinatorID(number))) }
    case .coordinator, .client: break
    }
  }

  private func watch(
    _ request: Wire.WatchMetadataRequest, write: (Wire.WatchMetadataResponse) async throws -> Void
  ) async throws {
    var image = view.image
    if image.cluster == nil { image = try await view.image(after: image.endOffset) }
    if !request.clusterID.isEmpty, request.clusterID != image.cluster?.id.bytes {
      throw Refusal(
        .clusterMismatch,
        "the node's metadata belongs to another cluster, not this one (\(image.cluster.map { "\($0.id)" } ?? "none"))",
        metadata: ["cluster_id": image.cluster.map { "\($0.id)" } ?? ""], field: "cluster_id")
    }
    var next = MetadataOffset(max(request.nextOffset, 0))
    try await host.run { [next] in
      try $0.checkHistory(next: next, last: request.lastRecord, recoveryEpoch: LeaderEpoch(request.recoveryEpoch))
    }
    while true {
      let from = next
      if let records = try await host.run({ $0.committedRecords(from: from, limit: Self.recordsPerAnswer) }) {
        if !records.isEmpty {
          let part = records.prefix(Self.fitting(records[...]))
          try await write(answer(Array(part), at: next))
          next = next + Int64(part.count)
          continue
        }
      } else {
        image = view.image
        for answer in snapshot(of: image) { try await write(answer) }
        next = image.endOffset
        continue
      }
      _ = try await view.image(after: next)
    }
  }

  private func answer(_ records: [[UInt8]], at offset: MetadataOffset) -> Wire.WatchMetadataResponse {
    let image = view.image
    return Wire.WatchMetadataResponse(
      clusterID: image.cluster?.id.bytes ?? [], baseOffset: offset.rawValue, records: records,
      committedOffset: image.endOffset.rawValue, activeCoordinatorID: image.activeCoordinator?.rawValue)
  }

  private func snapshot(of image: MetadataImage) -> [Wire.WatchMetadataResponse] {
    var rest = image.records().map(MetadataCodec.encode)[...]
    var answers: [Wire.WatchMetadataResponse] = []
    repeat {
      let part = rest.prefix(Self.fitting(rest))
      rest = rest.dropFirst(part.count)
      answers.append(
        Wire.WatchMetadataResponse(
          clusterID: image.cluster?.id.bytes ?? [], snapshot: true, snapshotStart: answers.isEmpty,
          snapshotEnd: rest.isEmpty, baseOffset: image.endOffset.rawValue, records: Array(part),
          committedOffset: image.endOffset.rawValue, activeCoordinatorID: image.activeCoordinator?.rawValue))
    } while !rest.isEmpty
    return answers
  }

  /// How many of the records to send in one message, at least one.
  private static func fitting(_ records: ArraySlice<[UInt8]>) -> Int {
    var bytes = 0
    for (index, record) in records.prefix(recordsPerAnswer).enumerated() {
      bytes += record.count
      if bytes > bytesPerAnswer, index > 0 { return index }
    }
    return min(records.count, recordsPerAnswer)
  }
}
