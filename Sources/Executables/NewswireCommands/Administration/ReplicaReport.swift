internal import Configuration
internal import NewswireClient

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
