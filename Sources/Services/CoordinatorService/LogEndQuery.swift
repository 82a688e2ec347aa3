internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// Asks brokers for the log ends of partitions without a leader, before one of them is elected.
struct LogEndQuery: Sendable {
  typealias Candidate = ElectLeaders.Candidate

  /// What the brokers have said.
  struct Findings {
    var ends: [TopicPartition: [BrokerID: Candidate]] = [:]
    /// For each partition that has one, an active broker that has not answered.
    var silent: [TopicPartition: BrokerID] = [:]
  }

  private static let timeout = Duration.seconds(3)

  let channels: NodeChannels
  let loop: EventLoop

  /// The log ends of all replicas that could be reached.
  func ofReplicas(of places: [TopicPartition], in image: MetadataImage) async -> Findings {
    var asked: [BrokerID: [TopicPartition]] = [:]
    for place in places {
      guard let state = image.partition(place), state.leader == nil else { continue }
      for replica in state.replicas { asked[replica.broker, default: []].append(place) }
    }
    var findings = Findings()
    await withTaskGroup(of: (BrokerID, [TopicPartition: Candidate]?).self) { group in
      for (id, places) in asked {
        guard let broker = image.broker(id), broker.availability != .fenced,
          let address = broker.registration.listeners.first
        else { continue }
        group.addTask { (id, try? await self.ends(of: places, at: address)) }
      }
      for await (broker, found) in group {
        for (place, end) in found ?? [:] { findings.ends[place, default: [:]][broker] = end }
        guard found == nil, image.broker(broker)?.availability == .active else { continue }
        for place in asked[broker] ?? [] { findings.silent[place] = broker }
      }
    }
    return findings
  }

  private func ends(
    of places: [TopicPartition], at address: ListenerAddress
  ) async throws -> [TopicPartition: Candidate] {
    let byTopic = Dictionary(grouping: places, by: \.topic).sorted { $0.key < $1.key }
    var request = NewswireV1.DescribeLogsRequest(
      topics: byTopic.map { topic, places in
        NewswireV1.TopicPartitions(topicID: topic.bytes, partitions: places.map(\.partition.rawValue))
      })
    var ends: [TopicPartition: Candidate] = [:]
    repeat {
      let answer = try await channels.channel(to: address, on: loop).unary(
        NewswireV1.Broker.describeLogs, request, options: CallOptions(timeout: Self.timeout))
      // A broker that still takes itself for the leader may go on writing.
      for log in answer.logs where log.error == nil && !log.leader {
        guard let topic = UUID128(bytes: log.topicID) else { continue }
        ends[TopicPartition(topic: topic, partition: PartitionIndex(log.partition))] =
          Candidate(
            end: MetadataCodec.position(lastEpoch: log.lastEpoch, endOffset: log.logEndOffset),
            folder: UUID128(bytes: log.folderID))
      }
      request.pageToken = answer.nextPageToken
    } while !request.pageToken.isEmpty
    return ends
  }
}
