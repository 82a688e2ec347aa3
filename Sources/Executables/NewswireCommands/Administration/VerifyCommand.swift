internal import Configuration
internal import NewswireClient

/// `newswire partitions verify`: checks that all replicas are identical.
enum VerifyCommand {
  private static let only = CommandOption<Int32>(
    "partition", .number(0...Int32.max), help: "only this partition; default: all")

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
      let reports = await TopicVerification(of: name, partitions: chosen, client).run()
      try arguments.show(text: text(reports), json: json(name, reports))
      let bad = reports.filter { !$0.isEqual }.map { "\($0.partition.partition)" }
      guard bad.isEmpty else {
        throw CommandError(
          "the replicas of \(name) are not all known to be equal: see partition \(bad.joined(separator: ", "))")
      }
    })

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
