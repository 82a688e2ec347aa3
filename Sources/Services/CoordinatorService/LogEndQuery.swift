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
    /// For each partition that has one, an active broker that has not answered, or cannot tell for now.
    var silent: [TopicPartition: BrokerID] = [:]
  }

  private struct Answer {
    var ends: [TopicPartition: Candidate] = [:]
    /// The logs that may be intact, but whose ends are unknown.
    var unknown: [TopicPartition] = []
  }

  private static let timeout = Duration.seconds(3)
  private static let pageCount = 1000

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
    await withTaskGroup(of: (BrokerID, Answer).self) { group in
      for (id, places) in asked {
        guard let broker = image.broker(id), broker.availability != .fenced,
          let address = broker.registration.listeners.first
        else { continue }
        group.addTask { (id, await self.ends(ofAll: places, at: address)) }
      }
      for await (broker, found) in group {
        for (place, end) in found.ends { findings.ends[place, default: [:]][broker] = end }
        guard image.broker(broker)?.availability == .active else { continue }
        for place in found.unknown { findings.silent[place] = broker }
      }
    }
    return findings
  }

  /// Asks for a page at a time: a broker looks up all that a request names, whatever fits into its answer.
  private func ends(ofAll places: [TopicPartition], at address: ListenerAddress) async -> Answer {
    var all = Answer()
    for page in places.chunks(ofCount: Self.pageCount) {
      guard let found = try? await ends(of: page, at: address) else {
        all.unknown += places[page.startIndex...]
        break
      }
      all.ends.merge(found.ends) { $1 }
      all.unknown += found.unknown
    }
    return all
  }

  private func ends(of places: ArraySlice<TopicPartition>, at address: ListenerAddress) async throws -> Answer {
    let byTopic = Dictionary(grouping: places, by: \.topic).sorted { $0.key < $1.key }
    var request = NewswireV1.DescribeLogsRequest(
      topics: byTopic.map { topic, places in
        NewswireV1.TopicPartitions(topicID: topic.bytes, partitions: places.map(\.partition.rawValue))
      })
    var found = Answer()
    repeat {
      let answer = try await channels.channel(to: address, on: loop).unary(
        NewswireV1.Broker.describeLogs, request, options: CallOptions(timeout: Self.timeout))
      for log in answer.logs {
        guard let topic = UUID128(bytes: log.topicID) else { continue }
        let place = TopicPartition(topic: topic, partition: PartitionIndex(log.partition))
        // Passing over a replica for one bad batch would lose all that only it has.
        switch log.partlyReadable ? nil : log.error.map({ Refusal(detail: $0).reason }) {
        // A broker that still takes itself for the leader may go on writing.
        case nil where log.leader, .diskFull, .resourceExhausted: found.unknown.append(place)
        case nil:
          found.ends[place] = Candidate(
            end: MetadataCodec.position(lastEpoch: log.lastEpoch, endOffset: log.logEndOffset),
            folder: UUID128(bytes: log.folderID), isDamaged: log.partlyReadable)
        default: break
        }
      }
      request.pageToken = answer.nextPageToken
    } while !request.pageToken.isEmpty
    return found
  }
}
