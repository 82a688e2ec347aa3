internal import NewswireClient

/// Waits until a group has read all records that were in a topic at a given time.
struct GroupEndWatch: Sendable {
  private static let interval = Duration.milliseconds(300)

  private let client: NewswireClient
  private let group: String
  private let topic: String
  private let topicID: String?
  /// True if a group without committed offsets starts at the end. It must commit that, or would start at a later end
  /// the next time.
  private let startsAtEnd: Bool
  /// The end of each partition at that time.
  private let ends: [TopicPartition: Int64]

  /// Takes the current ends of the partitions.
  init(_ client: NewswireClient, group: String, topic: String, startsAtEnd: Bool) async throws {
    self.startsAtEnd = startsAtEnd
    self.client = client
    self.group = group
    self.topic = topic
    topicID = try await client.admin.describeTopics([topic]).first?.id
    ends = try await client.admin.listOffsets(topic: topic, .latest).mapValues { $0.offset ?? 0 }
  }

  /// Those of the partitions in which the group still has records to read. All of them if that cannot be asked now.
  /// Throws if the topic has been replaced: then the positions may be those in the new one.
  private func leftOpen(_ open: [TopicPartition: Int64]) async throws -> [TopicPartition: Int64] {
    do {
      guard try await client.admin.describeTopics([topic]).first?.id == topicID else {
        throw NewswireError(.unknownTopic, "topic \(topic) was deleted before it had been read to its end")
      }
      guard !open.isEmpty else { return open }
      // Records may be deleted before they are read.
      let starts = try await client.admin.listOffsets(topic: topic, .earliest)
      let committed = try await committedOffsets()
      let latest = try await client.admin.listOffsets(topic: topic, .latest)
      return open.filter { partition, end in
        // A commit beyond the end is of a log that has since lost records. A member will go back, and commit that.
        let valid = committed[partition].flatMap { $0 <= latest[partition]?.offset ?? 0 ? $0 : nil }
        guard let next = valid ?? (startsAtEnd ? nil : 0) else { return true }
        return max(next, starts[partition]?.offset ?? 0) < end
      }
    } catch let error as NewswireError where error.reason != .unknownTopic {
      return open
    }
  }

  private func committedOffsets() async throws -> [TopicPartition: Int64] {
    do {
      return try await client.admin.committedOffsets(group: group, topics: [topic: []])
    } catch let error as NewswireError where error.reason == .unknownGroup {
      return [:]
    }
  }

  /// Returns once every partition has been read to its end, by this member according to `positions`, or by another one.
  func wait(_ positions: @Sendable () -> [TopicPartition: Int64]) async throws {
    var before: [TopicPartition: Int64] = [:]
    while true {
      let own = positions()
      var open = ends.filter { own[$0.key] ?? (startsAtEnd ? -1 : 0) < $0.value }
      // While this member is on its way to an end, there is no need to ask about the others.
      let isReading = open.keys.contains { own[$0] != before[$0] }
      before = own
      if !isReading { open = try await leftOpen(open) }
      if open.isEmpty { return }
      try await Task.sleep(for: Self.interval)
    }
  }
}
