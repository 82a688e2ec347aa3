import Model

/// The image with all proposed records applied, and the records proposed by the current decision.
///
/// A decision reads `image`, and either refuses before emitting anything or emits a consistent set of records. Each is
/// applied immediately, so later steps of the same decision see the effects of earlier ones.
struct Draft: Sendable {
  private(set) var image: MetadataImage
  private(set) var counts: ReplicaCounts
  private(set) var records: [MetadataRecord] = []
  /// The partitions that the current request would have added so far, if it only validates.
  var triedPartitionCount = 0
  /// The damaged replicas in each broker's latest heartbeat. The image does not say if a leader is one of them.
  var reportedDamage: [BrokerID: Set<TopicPartition>] = [:]
  var reachability = Reachability()
  let policy: MetadataPolicy

  init(image: MetadataImage, policy: MetadataPolicy) {
    self.image = image
    counts = ReplicaCounts(image)
    self.policy = policy
  }

  /// Goes back to an earlier image. What the brokers have reported remains true.
  mutating func startOver(from image: MetadataImage) {
    (self.image, counts, records) = (image, ReplicaCounts(image), [])
  }

  /// Proposes a record and applies it to the image.
  mutating func emit(_ record: MetadataRecord) {
    counts.prepare(for: record, on: image)
    image.apply(record, at: image.endOffset)
    records.append(record)
  }

  /// Removes and returns the records emitted since the last call.
  mutating func takeRecords() -> [MetadataRecord] {
    defer { records = [] }
    return records
  }

  /// Refuses a node that does not support the current feature level.
  func checkFeatureLevel(_ understood: ClosedRange<FeatureLevel>) throws(Refusal) {
    guard let level = image.featureLevel, !understood.contains(level) else { return }
    throw Refusal(
      .unsupportedVersion,
      "the cluster is at feature level \(level); this node supports \(understood.lowerBound) to "
        + "\(understood.upperBound)",
      metadata: ["feature_level": "\(level)"])
  }

  /// Returns the cluster's identity. Refuses if it does not exist yet, or if the caller belongs to another cluster.
  func checkCluster(_ id: UUID128?) throws(Refusal) -> ClusterIdentity {
    guard let cluster = image.cluster else {
      throw Refusal(.coordinatorNotAvailable, "the cluster has not been created yet")
    }
    guard let id, id != cluster.id else { return cluster }
    throw Refusal(
      .clusterMismatch, "the node's disk belongs to cluster \(id); this is cluster \(cluster.id) (\(cluster.name))",
      metadata: ["cluster_id": "\(cluster.id)"])
  }

  /// Refuses a registration with unreasonably large contents.
  func checkBounds(listeners: [ListenerAddress], rack: String?, version: String, folders: [UUID128] = [])
    throws(Refusal)
  {
    let texts = listeners.flatMap { [$0.name, $0.host] } + [rack ?? "", version]
    guard (1...16).contains(listeners.count), folders.count <= 256, texts.allSatisfy({ $0.utf8.count <= 255 }) else {
      throw Refusal(
        .invalidRequest,
        "a node registers with 1 to 16 listeners, at most 256 disk folders, and names of at most 255 bytes")
    }
  }
}
