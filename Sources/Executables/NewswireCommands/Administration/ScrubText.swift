internal import Model
internal import NewswireClient
internal import Runtime

/// Describes when replicas were last scrubbed.
enum ScrubText {
  static func text(_ replicas: [Int32: LogDescription], now: Int64 = wallClock().rawValue) -> String {
    byBroker(replicas.mapValues { text($0, now: now) })
  }

  private static func text(_ log: LogDescription, now: Int64) -> String {
    guard let scrub = log.scrub else { return "not yet" }
    var parts: [String] = []
    if scrub.readBytes > 0 {
      let part = log.sizeBytes > 0 ? min(1, Double(scrub.readBytes) / Double(log.sizeBytes)) : 1
      parts.append("\(Int(part * 100))% read")
    }
    if let ended = scrub.endedMs { parts.append("\(ageText(now &- ended)) ago") }
    if scrub.mendedCount > 0 { parts.append("\(scrub.mendedCount) files repaired") }
    return parts.isEmpty ? "not yet" : parts.joined(separator: ", ")
  }

  static func json(_ replicas: [Int32: LogDescription]) -> JSON {
    .array(
      replicas.sorted { $0.key < $1.key }.compactMap { broker, log in
        log.scrub.map { scrub in
          [
            "broker": JSON(broker), "started_ms": JSON(scrub.startedMs), "ended_ms": JSON(scrub.endedMs),
            "read_bytes": JSON(scrub.readBytes), "mended_count": JSON(scrub.mendedCount),
          ]
        }
      })
  }
}
