internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Node
internal import Partition
internal import Runtime
internal import SegmentedLog
internal import Transport

extension BrokerCalls {
  private static let itemsMax = 10_000

  /// `ListOffsets`: finds the first offset, the next one, or one by timestamp.
  func listOffsets(
    _ request: API.ListOffsetsRequest, _ context: CallContext
  ) async throws -> API.ListOffsetsResponse {
    let share = try admit(request.partitions.count, context)
    var listed = await listHere(request.partitions)
    let elsewhere = await listElsewhere(request.partitions, context)
    for index in listed.indices where listed[index] == nil { listed[index] = elsewhere[request.partitions[index]] }
    let partitions = try await each(request.partitions, known: listed, share, context) { [self] item, topic, place in
      let byID = API.ListOffsetsPartition(
        topicID: topic.id.bytes, partition: item.partition, at: item.at, mayBeProvisional: item.mayBeProvisional)
      return try await onLeader(
        place, context, API.Broker.listOffsets, API.ListOffsetsRequest(partitions: [byID]),
        local: { [self] in try await listOffset(item, place, unless: $0) },
        remote: { try $0.partitions.first.orMissing(\.error) })
    } refused: { item, topic, refusal in
      API.ListedOffset(
        topic: topic?.name.description ?? item.topic, topicID: topic?.id.bytes ?? item.topicID,
        partition: item.partition, error: API.ErrorDetail(refusal))
    } place: { [self] in
      (try view.image.topic(called: $0.topic, id: $0.topicID), $0.partition)
    }
    context.answer?.trailers = trailers
    return API.ListOffsetsResponse(partitions: partitions)
  }

  /// The answers for first and next offsets of partitions that this broker leads; nil for all other items.
  private func listHere(_ items: [API.ListOffsetsPartition]) async -> [API.ListedOffset?] {
    let image = view.image
    let led = items.enumerated().compactMap { index, item -> (Int, TopicPartition)? in
      guard let topic = try? image.topic(called: item.topic, id: item.topicID) else { return nil }
      return (try? topic.state(of: item.partition).leader) == id ? (index, topic.place(item.partition)) : nil
    }
    var answers = [API.ListedOffset?](repeating: nil, count: items.count)
    guard led.count > 1 else { return answers }
    let found: [[(Int, API.ListedOffset)]] = await lanes.onAll { [lanes] lane, completion in
      let own = led.filter { lanes.isOwner(lane.loop, of: $1) }
      completion(
        own.compactMap { index, place in (try? lane.partition(place).listEnd(items[index])).map { (index, $0) } })
    }
    for (index, answer) in found.joined() { answers[index] = answer }
    return answers
  }

  /// Asks each other broker once for all items whose partitions it leads. Leaves out what is not answered promptly and
  /// without an error: those items then follow their leaders one by one.
  private func listElsewhere(
    _ items: [API.ListOffsetsPartition], _ context: CallContext
  ) async -> [API.ListOffsetsPartition: API.ListedOffset] {
    guard items.count > 1, CallRouting.mayForward(context) else { return [:] }
    let image = view.image
    let shares = Dictionary(grouping: items) {
      try? image.topic(called: $0.topic, id: $0.topicID).state(of: $0.partition).leader
    }
    let options = CallRouting.options(context, until: monotonicNow() + CallRouting.formerNodeMax)
    return await withTaskGroup(of: [(API.ListOffsetsPartition, API.ListedOffset)].self) { group in
      for case (let leader?, let share) in shares where leader != id {
        guard let address = image.address(of: leader) else { continue }
        let channel = channels.channel(to: address, on: context.loop)
        group.addTask {
          let response = try? await channel.unary(
            API.Broker.listOffsets, API.ListOffsetsRequest(partitions: share), options: options)
          return zip(share, response?.partitions ?? []).filter { $1.error == nil }
        }
      }
      return await group.reduce(into: [:]) { $0.merge($1) { first, _ in first } }
    }
  }

  private func listOffset(
    _ item: API.ListOffsetsPartition, _ place: TopicPartition, unless givenUp: Latch
  ) async throws -> API.ListedOffset {
    try await lanes.on(place) { partition, completion in
      if let listed = try partition.listEnd(item) { return completion(.success(listed)) }
      let bounds = try partition.bounds(for: item)
      let log = partition.log
      func found(_ result: Result<TimestampedOffset?, LogFailure>) {
        partition.noteRead()
        switch result {
        case .success(let found?):
          var listed = partition.listed(found.offset, log.epochs.epoch(at: found.offset) ?? bounds.leaderEpoch)
          listed.timestampMs = found.timestamp.rawValue
          completion(.success(listed))
        case .success(nil): completion(.success(partition.nothingListed))
        case .failure(let failure): completion(.failure(partition.report(failure)))
        }
      }
      switch item.at {
      case .timestampMs(let time):
        log.offset(atOrAfter: Timestamp(time), below: bounds.limit, unless: givenUp, completion: found)
      case .maxTimestamp(true): log.newest(below: bounds.limit, unless: givenUp, completion: found)
      case nil, .earliest, .latest, .maxTimestamp:
        throw Refusal(.invalidRequest, "earliest, latest and max_timestamp must be true if set", field: "partitions.at")
      }
    }
  }

  /// `DeleteRecords`: deletes the records before an offset.
  func deleteRecords(
    _ request: API.DeleteRecordsRequest, _ context: CallContext
  ) async throws -> API.DeleteRecordsResponse {
    let share = try admit(request.partitions.count, context)
    let partitions = try await each(request.partitions, share, context) { [self] item, topic, place in
      if topic.name.isInternal {
        throw Refusal(.permissionDenied, "\"\(topic.name)\" is internal: only compaction removes its records")
      }
      return try await onLeader(
        place, context, API.Broker.deleteRecords,
        API.DeleteRecordsRequest(partitions: [
          .init(topicID: topic.id.bytes, partition: item.partition, before: item.before)
        ]),
        local: { [self] in try await deleteRecords(item, place, unless: $0) },
        remote: { try $0.partitions.first.orMissing(\.error) })
    } refused: { item, topic, refusal in
      API.DeletedRecords(
        topic: topic?.name.description ?? item.topic, topicID: topic?.id.bytes ?? item.topicID,
        partition: item.partition, error: API.ErrorDetail(refusal))
    } place: { [self] in
      (try view.image.topic(called: $0.topic, id: $0.topicID), $0.partition)
    }
    context.answer?.trailers = trailers
    return API.DeleteRecordsResponse(partitions: partitions)
  }

  private func deleteRecords(
    _ item: API.DeleteRecordsPartition, _ place: TopicPartition, unless givenUp: Latch
  ) async throws -> API.DeletedRecords {
    try await lanes.on(place) { partition, completion in
      let wanted: Offset?
      switch item.before {
      case .everything(true): wanted = nil
      case .beforeOffset(let before): wanted = Offset(before)
      case nil, .everything(false):
        throw Refusal(.invalidRequest, "the offset to delete up to is missing", field: "partitions.before")
      }
      partition.lane.recordDeletions.add(of: partition, before: wanted, unless: givenUp) { result in
        if case .failure(let refusal) = result, refusal.reason == .offsetOutOfRange, let wanted, wanted >= .zero,
          !partition.lane.lease.holds
        {
          return completion(.failure(partition.anotherMayLead(wanted)))
        }
        completion(
          result.map { start in
            API.DeletedRecords(
              topic: partition.state.topic.description, topicID: place.topic.bytes, partition: item.partition,
              logStartOffset: start.rawValue)
          })
      }
    }
  }

  // MARK: Items

  private func admit(_ count: Int, _ context: CallContext) throws(Refusal) -> MemoryBudget.Share? {
    guard count <= Self.itemsMax else {
      throw Refusal(.invalidRequest, "more than \(Self.itemsMax) partitions are given", field: "partitions")
    }
    return try budget.admit(count, .description, of: context)
  }

  /// Processes each item of a call separately, unless its answer is `known`, and returns the answers in order. Refused items
  /// carry their error.
  private func each<Item: Sendable, Answer: Sendable>(
    _ items: [Item], known: [Answer?]? = nil, _ share: MemoryBudget.Share?, _ context: CallContext,
    _ body: @escaping @Sendable (Item, Topic, TopicPartition) async throws -> Answer,
    refused: @escaping @Sendable (Item, Topic?, Refusal) -> Answer,
    place: @escaping @Sendable (Item) throws -> (Topic, Int32)
  ) async throws -> [Answer] {
    var answers = known ?? Array(repeating: nil, count: items.count)
    let tasks = try budget.admit(answers.count { $0 == nil }, .task, of: context, besides: share)
    defer { withExtendedLifetime((share, tasks)) {} }
    return await withTaskGroup(of: (Int, Answer).self) { group in
      for (index, item) in items.enumerated() where answers[index] == nil {
        group.addTask(executorPreference: context.loop) {
          var found: Topic?
          do {
            let (topic, partition) = try place(item)
            found = topic
            _ = try topic.state(of: partition)
            return (index, try await body(item, topic, topic.place(partition)))
          } catch {
            return (index, refused(item, found, Refusal(error)))
          }
        }
      }
      for await (index, answer) in group { answers[index] = answer }
      return answers.compactMap(\.self)
    }
  }

  /// Performs an idempotent operation on the partition's leader.
  private func onLeader<Request: Message, Response: Message, Answer: Sendable>(
    _ place: TopicPartition, _ context: CallContext, _ method: Method<Request, Response>, _ request: Request,
    local: @escaping @Sendable (_ givenUp: Latch) async throws -> Answer,
    remote: @escaping @Sendable (Response) throws -> Answer
  ) async throws -> Answer {
    try await routing.route(
      context.ofPart, responsible: { () throws(Refusal) in try self.responsible(for: place) },
      mayRetry: { CallRouting.isResolvedByFailover($0) || self.isLeaderBehind(Refusal($0), of: place) },
      local: { try await withCancellationLatch(local) }
    ) { channel, options in
      try await channel.respond(method, request, options: options).map(remote)
    }
  }
}

extension LocalPartition {
  /// The first or the next offset; nil if `item` asks for something else.
  fileprivate func listEnd(_ item: NewswireV1.ListOffsetsPartition) throws(Refusal) -> NewswireV1.ListedOffset? {
    switch item.at {
    case .earliest(true):
      let epoch = try state.offsets(isComplete: false).leaderEpoch
      return listed(log.logStartOffset, log.epochs.epoch(at: log.logStartOffset) ?? epoch)
    case nil, .latest(true):
      let bounds = try bounds(for: item)
      return listed(bounds.limit, bounds.leaderEpoch)
    default: return nil
    }
  }

  fileprivate func bounds(for item: NewswireV1.ListOffsetsPartition) throws(Refusal) -> ReadBounds {
    try item.mayBeProvisional ? state.provisionalOffsets() : state.offsets(isComplete: true)
  }

  fileprivate var nothingListed: NewswireV1.ListedOffset {
    NewswireV1.ListedOffset(
      topic: state.topic.description, topicID: place.topic.bytes, partition: place.partition.rawValue)
  }

  fileprivate func listed(_ offset: Offset, _ epoch: LeaderEpoch) -> NewswireV1.ListedOffset {
    var listed = nothingListed
    listed.offset = offset.rawValue
    listed.leaderEpoch = epoch.rawValue
    return listed
  }
}

extension Optional {
  /// Another broker's answer for the partition. Throws its error, so that the call is held until there is another leader.
  fileprivate func orMissing(_ error: KeyPath<Wrapped, NewswireV1.ErrorDetail?>) throws(Refusal) -> Wrapped {
    guard let self else { throw Refusal(.internal, "the leader's answer names no partition") }
    if let detail = self[keyPath: error] { throw Refusal(detail: detail) }
    return self
  }
}
