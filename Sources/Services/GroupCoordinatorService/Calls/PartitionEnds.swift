internal import ClusterMetadata
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

/// Asks partition leaders for start and end offsets, and for the timestamps of records.
struct PartitionEnds: Sendable {
  private typealias API = NewswireV1
  /// As many as `ListOffsets` takes.
  private static let partitionsPerCallMax = 10_000
  private static let timeout = Duration.seconds(5)
  private static let retryAfter = Duration.milliseconds(100)
  /// Each answer can have megabytes.
  private static let readsAtOnce = 8
  let view: MetadataView
  let channels: NodeChannels

  /// The offset to look up.
  enum Question: Sendable {
    case earliest
    case latest
    case time(Timestamp)
  }

  /// The offset for each partition, or the reason why it is unknown. Nil if there is no record that late.
  func offsets(
    of places: [TopicPartition], _ question: Question, on loop: EventLoop
  ) async -> [TopicPartition: Result<Offset?, Refusal>] {
    await withTaskGroup(of: [(TopicPartition, Result<Offset?, Refusal>)].self) { group in
      for (broker, places) in byLeader(places) {
        for part in places.chunks(ofCount: Self.partitionsPerCallMax) {
          group.addTask { await self.ask(broker, Array(part), question, loop) }
        }
      }
      var answers: [TopicPartition: Result<Offset?, Refusal>] = [:]
      for await part in group { answers.merge(part) { $1 } }
      return answers
    }
  }

  /// The same, but asks again until `deadline` where that may help, as after a change of leader.
  func offsets(
    of places: [TopicPartition], _ question: Question, retryingUntil deadline: Instant, on loop: EventLoop
  ) async -> [TopicPartition: Result<Offset?, Refusal>] {
    var answers = await offsets(of: places, question, on: loop)
    while monotonicNow() + Self.retryAfter < deadline {
      let open = places.filter {
        if case .failure(let refusal) = answers[$0] { refusal.reason.entry.isRetriable } else { false }
      }
      guard !open.isEmpty, (try? await Task.sleep(for: Self.retryAfter)) != nil else { break }
      answers.merge(await offsets(of: open, question, on: loop)) { $1 }
    }
    return answers
  }

  /// The timestamps of the records at these offsets. Reads them in order, and leaves out what takes beyond `timeout`.
  func timestamps(
    at offsets: [(place: TopicPartition, offset: Offset)], on loop: EventLoop
  ) async -> [TopicPartition: Timestamp] {
    let deadline = monotonicNow() + Self.timeout
    let timestamps = await offsets.map(inTasks: Self.readsAtOnce) { place, offset in
      monotonicNow() < deadline ? await timestamp(of: place, at: offset, until: deadline, on: loop) : nil
    }
    return zip(offsets, timestamps).reduce(into: [:]) { $0[$1.0.place] = $1.1 }
  }

  private func timestamp(
    of place: TopicPartition, at offset: Offset, until deadline: Instant, on loop: EventLoop
  ) async -> Timestamp? {
    guard let broker = view.image.partition(place)?.leader, let channel = channel(to: broker, on: loop) else {
      return nil
    }
    let partition = API.FetchPartition(
      topicID: place.topic.bytes, partition: place.partition.rawValue, offset: offset.rawValue, maxBytes: 1)
    let response = try? await channel.unary(
      NewswireV1.Broker.fetch, API.FetchRequest(partitions: [partition], form: .structured),
      options: CallOptions(timeout: timeLeft(until: deadline)))
    return response?.partitions.first?.records.first.map { Timestamp($0.timestampMs) }
  }

  private func byLeader(_ places: [TopicPartition]) -> [BrokerID?: [TopicPartition]] {
    let image = view.image
    return Dictionary(grouping: places) { image.partition($0)?.leader }
  }

  private func channel(to broker: BrokerID, on loop: EventLoop) -> Channel? {
    view.image.address(of: broker).map { channels.channel(to: $0, on: loop) }
  }

  private func ask(
    _ broker: BrokerID?, _ places: [TopicPartition], _ question: Question, _ loop: EventLoop
  ) async -> [(TopicPartition, Result<Offset?, Refusal>)] {
    guard let broker, let channel = channel(to: broker, on: loop) else {
      return places.map { ($0, .failure(Refusal(.leaderNotAvailable, "the partition has no leader at the moment"))) }
    }
    let request = API.ListOffsetsRequest(partitions: places.map { item($0, question) })
    do {
      let response = try await channel.unary(
        NewswireV1.Broker.listOffsets, request, options: CallOptions(timeout: Self.timeout))
      return zip(places, response.partitions).map { place, listed in
        if let error = listed.error { return (place, .failure(Refusal(detail: error))) }
        return (place, .success(listed.offset.map { Offset($0) }))
      }
    } catch {
      let refusal = error.refusal ?? Refusal(.brokerNotAvailable, "broker \(broker): \(error.message)")
      return places.map { ($0, .failure(refusal)) }
    }
  }

  private func item(_ place: TopicPartition, _ question: Question) -> API.ListOffsetsPartition {
    let at: API.ListOffsetsPartition.OneOfAt =
      switch question {
      case .earliest: .earliest(true)
      case .latest: .latest(true)
      case .time(let time): .timestampMs(time.rawValue)
      }
    return API.ListOffsetsPartition(topicID: place.topic.bytes, partition: place.partition.rawValue, at: at)
  }
}
