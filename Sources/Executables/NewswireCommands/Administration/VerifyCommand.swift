internal import Configuration
internal import NewswireClient

/// `newswire partitions verify`: checks that all replicas are identical.
enum VerifyCommand {
  private typealias Findings = [Int32: ReplicaComparison.Finding]

  private static let only = CommandOption<Int32>(
    "partition", .number(0...Int32.max), help: "only this partition; default: all")
  /// The timeout for one answer from a broker.
  private static let patience = Duration.seconds(10)

  private static let attemptsMax = 10
  /// Small partitions mostly wait for round trips. More would make large ones compete for their disks.
  private static let partitionsAtOnce = 4

  static let command = Command(
    "verify",
    summary: "compare a topic's replicas byte for byte up to the high watermark; compacted parts by checksum only",
    details: """
      Reads every replica now. A damaged index or manifest is repaired, and damaged records are fetched again from
      another replica. Brokers do the same by themselves, slowly, every scrub.interval (seven days).
      """,
    arguments: [CommonOptions.topic], options: [only, CommonOptions.output],
    examples: [
      .init("verify all partitions of a topic", "newswire partitions verify news"),
      .init("verify one partition, with JSON output", "newswire partitions verify news --partition 3 --output json"),
    ],
    action: inCluster { client, arguments in
      let name = arguments.value(CommonOptions.topic)
      let described = try await client.admin.describeTopics([name]).flatMap(\.partitions)
      let chosen = described.filter { partition in arguments[only].map { $0 == partition.partition } ?? true }
      guard !chosen.isEmpty else {
        throw CommandError("topic \(name) has only partitions 0 to \(described.count - 1)")
      }
      var (reports, unreachable) = await verifyAll(chosen, of: name, client)
      await verifyMoved(among: &reports, of: name, client, &unreachable)
      let answering = Set(reports.flatMap(\.logs.keys)).subtracting(unreachable.keys)
      let afterwards = await ReplicaSurvey(of: [name], on: answering, client).logs
      for index in reports.indices {
        reports[index].afterwards = afterwards[TopicPartition(name, reports[index].partition.partition)] ?? [:]
      }
      try arguments.show(text: text(reports), json: json(name, reports))
      let bad = reports.filter { !$0.isEqual }.map { "\($0.partition.partition)" }
      guard bad.isEmpty else {
        throw CommandError(
          "the replicas of \(name) are not all known to be equal: see partition \(bad.joined(separator: ", "))")
      }
    })

  /// Verifies a few partitions at a time. Returns their reports in order, and the brokers that have not answered.
  private static func verifyAll(
    _ partitions: [PartitionDescription], of topic: String, _ client: NewswireClient
  ) async -> (reports: [ReplicaReport], unreachable: Findings) {
    await withTaskGroup(of: (ReplicaReport, Findings).self) { group in
      var (reports, unreachable): ([ReplicaReport], Findings) = ([], [:])
      func takeNext() async {
        guard let (report, found) = await group.next() else { return }
        reports.append(report)
        unreachable.merge(found) { first, _ in first }
      }
      for (index, partition) in partitions.enumerated() {
        if index >= partitionsAtOnce { await takeNext() }
        group.addTask { [known = unreachable] in
          var found = known
          return (await verify(partition, of: topic, client, &found), found)
        }
      }
      while !group.isEmpty { await takeNext() }
      return (reports.sorted { $0.partition.partition < $1.partition.partition }, unreachable)
    }
  }

  /// Verifies those of the failed partitions again whose replicas a move has changed since they were described.
  private static func verifyMoved(
    among reports: inout [ReplicaReport], of topic: String, _ client: NewswireClient, _ unreachable: inout Findings
  ) async {
    guard !reports.allSatisfy(\.isEqual), let topics = try? await client.admin.describeTopics([topic]) else { return }
    let present = Dictionary(topics.flatMap(\.partitions).map { ($0.partition, $0) }) { first, _ in first }
    for (index, report) in reports.enumerated() where !report.isEqual {
      guard let now = present[report.partition.partition], now.replicas != report.partition.replicas else { continue }
      reports[index] = await verify(now, of: topic, client, &unreachable)
    }
  }

  /// Compares the replicas, and repeats that if the place of a fault has been compacted or deleted meanwhile. Brokers
  /// that are `unreachable` are not waited for again.
  private static func verify(
    _ partition: PartitionDescription, of topic: String, _ client: NewswireClient, _ unreachable: inout Findings
  ) async -> ReplicaReport {
    var replicas = await Replicas(of: partition, topic, client, &unreachable)
    for _ in 1..<attemptsMax {
      let (report, start) = (await compare(replicas, client), replicas.comparableStart)
      guard let fault = report.faults.filter({ $0 >= start }).min() else { return report }
      replicas = await Replicas(of: partition, topic, client, &unreachable)
      guard replicas.comparableStart > fault else { return report }
    }
    return await compare(replicas, client)
  }

  /// The brokers' descriptions of a partition's replicas.
  private struct Replicas {
    let partition: PartitionDescription
    let id: TopicPartition
    private(set) var logs: [Int32: LogDescription] = [:]
    private(set) var absent: Findings

    init(of partition: PartitionDescription, _ topic: String, _ client: NewswireClient, _ unreachable: inout Findings)
      async
    {
      self.partition = partition
      id = TopicPartition(topic, partition.partition)
      absent = unreachable.filter { partition.replicas.contains($0.key) }
      for broker in partition.replicas where absent[broker] == nil {
        let began = ContinuousClock.now
        do {
          if let log = try await client.admin.describeLog(of: id, broker: broker, timeout: patience) {
            absent[broker] = log.error.map {
              $0.reason == .dataCorrupt ? .damaged(from: nil, $0.message) : .absent("out of service: \($0)")
            }
            logs[broker] = log
          } else {
            absent[broker] = .absent("broker \(broker) has no replica yet")
          }
        } catch {
          absent[broker] = .absent("unreachable: \(error)")
          if began.duration(to: .now) > patience / 2 { unreachable[broker] = absent[broker] }
        }
      }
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
  }

  private static func compare(_ replicas: Replicas, _ client: NewswireClient) async -> ReplicaReport {
    let (order, logs, id) = (replicas.present, replicas.logs, replicas.id)
    let (start, end) = (replicas.start, measureEnd(order, replicas.partition, logs))
    let common = min(replicas.comparableStart, max(start, end))
    var comparison = ReplicaComparison(order, offsets: common..<max(common, end)) { broker, offsets, bytes in
      try await client.admin.checksum(of: id, broker: broker, offsets: offsets, bytesMax: bytes, timeout: patience)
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

  /// The leader's high watermark; without a leader, the highest that any replica knows.
  private static func measureEnd(
    _ order: [Int32], _ partition: PartitionDescription, _ logs: [Int32: LogDescription]
  ) -> Int64 {
    if let leader = partition.leader, order.first == leader, let log = logs[leader], log.isLeader {
      return log.highWatermark
    }
    return order.compactMap { logs[$0]?.highWatermark }.max() ?? 0
  }

  // MARK: What is shown

  private static func text(_ reports: [ReplicaReport]) -> String {
    var table = Table([
      ("PARTITION", .right), ("BROKER", .right), ("ROLE", .left), ("FIRST OFFSET", .right), ("END OFFSET", .right),
      ("COMPARED", .left), ("RESULT", .left),
    ])
    for report in reports {
      for broker in report.partition.replicas {
        let log = report.logs[broker].flatMap { $0.error == nil ? $0 : nil }
        table.add(
          "\(report.partition.partition)", "\(broker)", report.role(of: broker), shown(log?.logStartOffset),
          shown(log?.logEndOffset), report.comparedText,
          report.words(of: broker))
      }
    }
    let bytes = reports.reduce(0) { $0 &+ $1.comparedBytes }
    let equal = reports.count(where: \.isEqual)
    return table.text + "\n\(equal) of \(reports.count) partitions are equal on all their replicas; "
      + "\(bytesText(bytes)) compared with each other replica\n"
  }

  private static func json(_ topic: String, _ reports: [ReplicaReport]) -> JSON {
    [
      "topic": .string(topic), "equal": .bool(reports.allSatisfy(\.isEqual)),
      "partitions": .array(reports.map(\.json)),
    ]
  }
}

/// The result of comparing one partition's replicas.
struct ReplicaReport: Sendable {
  let partition: PartitionDescription
  let offsets: Range<Int64>
  /// From here to the start of `offsets`, each replica was checked only against its own checksums, because of
  /// compaction.
  let compactedFrom: Int64?
  let comparedBytes: Int64
  let logs: [Int32: LogDescription]
  let findings: [Int32: ReplicaComparison.Finding]
  /// The replicas as they were when all had been compared.
  var afterwards: [Int32: LogDescription] = [:]

  /// How many indexes and manifests the broker has repaired meanwhile.
  private func repairedCount(at broker: Int32) -> Int64 {
    max(0, (afterwards[broker]?.scrub?.mendedCount ?? 0) &- (logs[broker]?.scrub?.mendedCount ?? 0))
  }

  /// True if all replicas are known to be identical.
  var isEqual: Bool { partition.replicas.allSatisfy { findings[$0] == .equal } }

  /// The offsets at which replicas differ from the others, or end before them.
  var faults: [Int64] {
    findings.values.compactMap {
      switch $0 {
      case .differs(let offset), .behind(let offset): offset
      case .equal, .damaged, .absent: nil
      }
    }
  }

  func role(of broker: Int32) -> String {
    if broker == partition.leader { return "leader" }
    return partition.inSyncReplicas.contains(broker) ? "in sync" : "not in sync"
  }

  /// The compared range in words.
  var comparedText: String {
    let same = "\(offsets.lowerBound) to \(offsets.upperBound)"
    return compactedFrom.map { "\(same), \($0) to \(offsets.lowerBound) by checksum only" } ?? same
  }

  func words(of broker: Int32) -> String {
    switch findings[broker] {
    case .equal: repairedCount(at: broker) > 0 ? "equal; \(repairedCount(at: broker)) files repaired" : "equal"
    case .behind(let end): "behind: ends at offset \(end)"
    case .differs(let offset): "DIFFERS from offset \(offset)"
    case .damaged(let offset, let finding): "DAMAGED\(offset.map { " at offset \($0)" } ?? ""): \(finding)"
    case .absent(let why): "not compared: \(why)"
    case nil: "not compared"
    }
  }

  var json: JSON {
    .object([
      .init(name: "partition", value: JSON(partition.partition)), .init(name: "leader", value: JSON(partition.leader)),
      .init(name: "leader_epoch", value: JSON(partition.leaderEpoch)), .init(name: "equal", value: .bool(isEqual)),
      .init(name: "start_offset", value: JSON(offsets.lowerBound)),
      .init(name: "end_offset", value: JSON(offsets.upperBound)),
      .init(name: "compacted_start_offset", value: JSON(compactedFrom)),
      .init(name: "compared_bytes", value: JSON(comparedBytes)),
      .init(name: "replicas", value: .array(partition.replicas.map(json))),
    ])
  }

  private func json(of broker: Int32) -> JSON {
    let log = logs[broker]
    let (result, offset): (String, Int64?) =
      switch findings[broker] {
      case .equal: ("equal", nil)
      case .behind(let end): ("behind", end)
      case .differs(let offset): ("differs", offset)
      case .damaged(let offset, _): ("damaged", offset)
      case .absent, nil: ("not compared", nil)
      }
    return [
      "broker": JSON(broker), "result": .string(result), "offset": JSON(offset),
      "message": .string(words(of: broker)), "repaired_files": JSON(repairedCount(at: broker)),
      "role": .string(role(of: broker)),
      "in_sync": .bool(partition.inSyncReplicas.contains(broker)), "log_start_offset": JSON(log?.logStartOffset),
      "log_end_offset": JSON(log?.logEndOffset), "high_watermark": JSON(log?.highWatermark),
      "size_bytes": JSON(log?.sizeBytes), "folder": JSON(log?.folder?.path),
      "folder_error": JSON(log?.folder?.error?.description),
    ]
  }
}
