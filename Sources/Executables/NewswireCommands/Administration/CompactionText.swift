internal import Model
internal import NewswireClient
internal import Runtime

/// Describes how far replicas have been compacted.
enum CompactionText {
  /// `goesOn` is false if the topic is no longer compacted.
  static func text(_ replicas: [Int32: LogDescription], goesOn: Bool) -> String {
    byBroker(
      replicas.compactMapValues { log in
        log.compaction.map { text($0) + (goesOn ? waiting($0, end: log.highWatermark) : "; no longer compacted") }
      })
  }

  /// Says why records are not dirty although they have not been cleaned.
  static func waiting(_ compaction: LogCompaction, end: Int64) -> String {
    guard compaction.dirtyBytes == 0, compaction.run == nil, end > compaction.cleanedEndOffset else { return "" }
    return "; the rest waits for segment.ms, segment.bytes or min.compaction.lag.ms"
  }

  static func text(_ compaction: LogCompaction, now: Int64 = wallClock().rawValue) -> String {
    let rest = "cleaned to \(compaction.cleanedEndOffset), \(percent(compaction.dirtyRatio)) dirty"
    guard let run = compaction.run else { return rest }
    if let error = run.error { return "\(rest); last cleaning failed: \(error.message)" }
    guard let ended = run.endedMs else {
      // The bytes read add up over all passes, whose number is not known in advance.
      guard run.passes == 0 else { return "\(rest); cleaning to \(run.targetEndOffset), pass \(run.passes &+ 1)" }
      // Dirty data is read twice: first to collect the keys, then to clean it.
      let all = Double(run.passBytes &+ run.passDirtyBytes)
      let done = all > 0 ? min(1, Double(run.readBytes) / all) : 0
      return "\(rest); cleaning to \(run.targetEndOffset), \(percent(done)) done"
    }
    guard run.passes > 0, compaction.cleanedEndOffset >= run.targetEndOffset else {
      return "\(rest); last cleaning was interrupted"
    }
    let seconds = Double(max(0, ended &- run.startedMs)) / 1000
    // Each pass counts the records again.
    let removed = run.passes == 1 ? "of \(run.recordCount) records in" : "records in \(run.passes) passes and"
    return "\(rest); last cleaning removed \(run.removedCount) \(removed) \(Double(Int(seconds * 10)) / 10) s, "
      + "\(ageText(now &- ended)) ago"
  }

  private static func percent(_ part: Double) -> String { "\(Int(max(0, min(1, part)) * 100 + 0.5))%" }

  static func json(_ replicas: [Int32: LogDescription]) -> JSON {
    .array(
      replicas.sorted { $0.key < $1.key }.compactMap { broker, log in
        log.compaction.map { compaction in
          [
            "broker": JSON(broker), "cleaned_end_offset": JSON(compaction.cleanedEndOffset),
            "compared_end_offset": JSON(compaction.comparedEndOffset), "dirty_bytes": JSON(compaction.dirtyBytes),
            "dirty_ratio": JSON(compaction.dirtyRatio), "run": compaction.run.map(json) ?? .null,
          ]
        }
      })
  }

  private static func json(_ run: LogCompaction.Run) -> JSON {
    [
      "started_ms": JSON(run.startedMs), "ended_ms": JSON(run.endedMs), "passes": JSON(run.passes),
      "target_end_offset": JSON(run.targetEndOffset), "pass_bytes": JSON(run.passBytes),
      "pass_dirty_bytes": JSON(run.passDirtyBytes),
      "read_bytes": JSON(run.readBytes), "written_bytes": JSON(run.writtenBytes),
      "replaced_bytes": JSON(run.replacedBytes), "record_count": JSON(run.recordCount),
      "removed_count": JSON(run.removedCount), "error": JSON(run.error?.message),
    ]
  }
}
