internal import Runtime
internal import Synchronization

/// Reads partitions from a given position, either continuously or up to the current end. It stores no offsets in the
/// cluster; use a `GroupConsumer` for that.
///
/// Each sequence reads independently, from when its records are first requested until it ends or is released. It
/// follows leader changes without repeating records. Records from the same partition arrive in order.
///
/// ```swift
/// let consumer = client.consumer()
/// for try await record in consumer.records("orders", from: .timestamp(yesterday)) {
///   print(record.offset, record.text ?? "")
/// }
/// ```
public final class Consumer: Sendable {
  private let cluster: Cluster
  private let options: ConsumerOptions

  init(cluster: Cluster, options: ConsumerOptions) {
    self.cluster = cluster
    self.options = options
  }

  /// The records of a topic, or of some of its partitions.
  ///
  /// With `untilEnd`, the sequence ends after the records that existed when reading began. Otherwise it continues
  /// indefinitely, and partitions added to the topic are read from their beginning. Either way, compaction and
  /// retention can remove records before they are reached.
  public func records(
    _ topic: String, partitions: [Int32]? = nil, from position: StartPosition = .beginning, untilEnd: Bool = false
  ) -> ConsumedRecords {
    ConsumedRecords(batches(topic, partitions: partitions, from: position, untilEnd: untilEnd))
  }

  /// The records of the given partitions, each from its own start position.
  public func records(_ starts: [TopicPartition: StartPosition], untilEnd: Bool = false) -> ConsumedRecords {
    ConsumedRecords(batches(starts, untilEnd: untilEnd))
  }

  /// Like `records`, but in batches as they arrive, for higher throughput.
  public func batches(
    _ topic: String, partitions: [Int32]? = nil, from position: StartPosition = .beginning, untilEnd: Bool = false
  ) -> ConsumedBatches {
    source(untilEnd, whole: partitions == nil ? topic : nil) { cluster in
      let known = try await cluster.resolve(topic)
      let chosen = partitions ?? known.partitions.indices.map { Int32($0) }
      return try chosen.map { number in
        try Self.check(TopicPartition(topic, number), known)
        return FetchPlan.Start(partition: TopicPartition(topic, number), position: position)
      }
    }
  }

  /// Like `records`, but in batches as they arrive, for higher throughput.
  public func batches(_ starts: [TopicPartition: StartPosition], untilEnd: Bool = false) -> ConsumedBatches {
    source(untilEnd) { cluster in
      for (topic, partitions) in Dictionary(grouping: starts.keys, by: \.topic).sorted(by: { $0.key < $1.key }) {
        let known = try await cluster.resolve(topic)
        for partition in partitions { try Self.check(partition, known) }
      }
      return starts.map { FetchPlan.Start(partition: $0.key, position: $0.value) }
    }
  }

  private static func check(_ partition: TopicPartition, _ topic: MetadataCache.Topic) throws {
    guard topic.partitions.indices.contains(Int(partition.partition)) else {
      throw NewswireError(
        .partitionOutOfRange,
        "topic \(topic.name) has \(topic.partitions.count) partitions, numbered from 0; there is no \(partition.partition)",
        metadata: ["partition_count": "\(topic.partitions.count)"])
    }
  }

  private func source(
    _ untilEnd: Bool, whole: String? = nil, _ starts: @escaping @Sendable (Cluster) async throws -> [FetchPlan.Start]
  ) -> ConsumedBatches {
    ConsumedBatches { [cluster, options] in
      ConsumerSource(cluster: cluster, options: options, untilEnd: untilEnd, whole: whole, starts: starts)
    }
  }
}

/// One iteration over a consumer's sequence. Starts reading when the first batch is requested.
private final class ConsumerSource: BatchSource {
  private let cluster: Cluster
  private let starts: @Sendable (Cluster) async throws -> [FetchPlan.Start]
  /// The topic whose partitions are all read, including those added later; nil if only the given partitions are.
  private let whole: String?
  private let session: LoopBound<ConsumeSession>
  private let queue: RecordQueue
  private let room = RoomSignal()
  private let hasBegun = Atomic(false)

  init(
    cluster: Cluster, options: ConsumerOptions, untilEnd: Bool, whole: String?,
    starts: @escaping @Sendable (Cluster) async throws -> [FetchPlan.Start]
  ) {
    self.cluster = cluster
    self.starts = starts
    self.whole = whole
    queue = RecordQueue(bytesMax: options.bufferBytes) { [room] in room.signal() }
    let session = LoopBound(
      ConsumeSession(
        link: cluster.link, queue: queue, options: options, configuration: cluster.configuration,
        untilEnd: untilEnd),
      on: cluster.loop)
    room.connect { session.execute { $0.resume() } }
    self.session = session
  }

  deinit {
    room.disconnect()
    session.execute { $0.close() }
  }

  func next() async throws -> ConsumedBatch? {
    if !hasBegun.load(ordering: .relaxed) {
      // After a failure, the next call tries again.
      let starts = try await starts(cluster)
      hasBegun.store(true, ordering: .relaxed)
      if starts.isEmpty {
        queue.finish()
        return nil
      }
      session.execute { [whole] session in
        session.assign(starts)
        if let whole { session.follow(whole, partitionCount: starts.count) }
      }
    }
    return try await queue.next()
  }
}
