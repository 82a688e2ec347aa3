internal import NewswireClient
internal import Runtime
internal import Synchronization

/// Compares the replicas of a topic's partitions, and shows how far it has come.
final class TopicVerification: Sendable {
  private typealias Findings = [Int32: ReplicaComparison.Finding]

  private struct State {
    /// The brokers that have not answered in time. They are not waited for again.
    var unreachable: Findings = [:]
    var doneCount: Int64 = 0
    var readBytes: Int64 = 0
    var progress = ProgressLine()
  }

  /// The timeout for one answer from a broker.
  private static let patience = Duration.seconds(10)
  private static let attemptsMax = 10
  /// Small partitions mostly wait for round trips. More would make large ones compete for their disks.
  private static let partitionsAtOnce = 4

  private let topic: String
  private let partitions: [PartitionDescription]
  private let client: NewswireClient
  private let state = Mutex(State())

  init(of topic: String, partitions: [PartitionDescription], _ client: NewswireClient) {
    self.topic = topic
    self.partitions = partitions
    self.client = client
  }

  /// Returns a report for each partition, in their order.
  func run() async -> [ReplicaReport] {
    defer { state.withLock { $0.progress.clear() } }
    var reports = await partitions.map(inTasks: Self.partitionsAtOnce) { [self] partition in
      defer { note(doneCount: 1) }
      return await verify(partition)
    }
    await verifyMoved(among: &reports)
    let answering = Set(reports.flatMap(\.logs.keys)).subtracting(state.withLock { $0.unreachable }.keys)
    let afterwards = await ReplicaSurvey(of: [topic], on: answering, client).logs
    for index in reports.indices {
      reports[index].afterwards = afterwards[TopicPartition(topic, reports[index].partition.partition)] ?? [:]
    }
    return reports
  }

  /// Verifies those of the failed partitions again whose replicas a move has changed since they were described.
  private func verifyMoved(among reports: inout [ReplicaReport]) async {
    guard !reports.allSatisfy(\.isEqual), let topics = try? await client.admin.describeTopics([topic]) else { return }
    let present = Dictionary(topics.flatMap(\.partitions).map { ($0.partition, $0) }) { first, _ in first }
    for (index, report) in reports.enumerated() where !report.isEqual {
      guard let now = present[report.partition.partition], now.replicas != report.partition.replicas else { continue }
      reports[index] = await verify(now)
    }
  }

  /// Compares the replicas, and repeats that if the place of a fault has been compacted or deleted meanwhile.
  private func verify(_ partition: PartitionDescription) async -> ReplicaReport {
    var replicas = await describe(partition)
    for _ in 1..<Self.attemptsMax {
      let (report, start) = (await compare(replicas), replicas.comparableStart)
      guard let fault = report.faults.filter({ $0 >= start }).min() else { return report }
      replicas = await describe(partition)
      guard replicas.comparableStart > fault else { return report }
    }
    return await compare(replicas)
  }

  private func describe(_ partition: PartitionDescription) async -> Replicas {
    let absent = state.withLock { $0.unreachable }.filter { partition.replicas.contains($0.key) }
    var replicas = Replicas(partition: partition, id: TopicPartition(topic, partition.partition), absent: absent)
    for broker in partition.replicas where absent[broker] == nil {
      let began = ContinuousClock.now
      do {
        let log = try await client.admin.describeLog(of: replicas.id, broker: broker, timeout: Self.patience)
        replicas.add(log, of: broker)
      } catch {
        let finding = ReplicaComparison.Finding.absent("unreachable: \(error)")
        replicas.absent[broker] = finding
        if began.duration(to: .now) > Self.patience / 2 { state.withLock { $0.unreachable[broker] = finding } }
      }
    }
    return replicas
  }

  private func compare(_ replicas: Replicas) async -> ReplicaReport {
    let (logs, id, start, end) = (replicas.logs, replicas.id, replicas.start, replicas.end)
    let common = min(replicas.comparableStart, max(start, end))
    var comparison = ReplicaComparison(replicas.present, offsets: common..<max(common, end)) {
      [self] broker, offsets, bytes in
      let sum = try await client.admin.checksum(
        of: id, broker: broker, offsets: offsets, bytesMax: bytes, timeout: Self.patience)
      note(readBytes: sum.sizeBytes)
      return sum
    }
    await comparison.checkManifests { start >= end || logs[$0]?.logStartOffset != start }
    await comparison.checkAlone(start..<common)
    comparison.leaveOutShort(ends: logs.mapValues(\.logEndOffset))
    await comparison.run()
    return ReplicaReport(
      partition: replicas.partition, offsets: comparison.offsets, compactedFrom: start < common ? start : nil,
      comparedBytes: comparison.comparedBytes, logs: logs,
      findings: replicas.absent.merging(comparison.findings) { first, _ in first })
  }

  private func note(doneCount: Int64 = 0, readBytes: Int64 = 0) {
    state.withLock { state in
      state.doneCount += doneCount
      state.readBytes &+= readBytes
      state.progress.update { [done = state.doneCount, read = state.readBytes] _ in
        "\(grouped(done)) of \(grouped(Int64(partitions.count))) partitions verified, \(bytesText(read)) read"
      }
    }
  }
}

/// The brokers' descriptions of a partition's replicas.
private struct Replicas {
  let partition: PartitionDescription
  let id: TopicPartition
  var logs: [Int32: LogDescription] = [:]
  var absent: [Int32: ReplicaComparison.Finding]

  mutating func add(_ log: LogDescription?, of broker: Int32) {
    logs[broker] = log
    if log == nil { absent[broker] = .absent("broker \(broker) has no replica yet") }
    guard let error = log?.error else { return }
    absent[broker] =
      error.reason == .dataCorrupt ? .damaged(from: nil, error.message) : .absent("out of service: \(error)")
  }

  /// The brokers whose replicas are available, the leader first.
  var present: [Int32] {
    let present = partition.replicas.filter { absent[$0] == nil }
    return present.filter { $0 == partition.leader } + present.filter { $0 != partition.leader }
  }

  /// The first offset that all of them have.
  var start: Int64 { present.compactMap { logs[$0]?.logStartOffset }.max() ?? 0 }

  /// Replicas are compacted independently, so their bytes may differ before this offset.
  var comparableStart: Int64 { present.compactMap { logs[$0]?.compaction?.comparedEndOffset }.reduce(start, max) }

  /// The leader's high watermark; without a leader, the highest that any replica knows.
  var end: Int64 {
    if let leader = partition.leader, present.first == leader, let log = logs[leader], log.isLeader {
      return log.highWatermark
    }
    return present.compactMap { logs[$0]?.highWatermark }.max() ?? 0
  }
}
