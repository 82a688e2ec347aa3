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
    let listed = await listElsewhere(request.partitions.prefix(Self.itemsMax), context)
    let partitions = try await each(request.partitions, context) { [self] item, topic, place in
      if let answer = listed[item] { return answer }
      return try await onLeader(
        place, context, API.Broker.listOffsets, API.ListOffsetsRequest(partitions: [item]),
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

  /// Asks each other broker once for all items whose partitions it leads. Leaves out what is not answered promptly and
  /// without an error: those items then follow their leaders one by one.
  private func listElsewhere(
    _ items: ArraySlice<API.ListOffsetsPartition>, _ context: CallContext
  ) async -> [API.ListOffsetsPartition: API.ListedOffset] {
    guard items.count > 1, routing.mayForward(context) else { return [:] }
    let image = view.image
    let shares = Dictionary(grouping: items) {
      try? image.topic(called: $0.topic, id: $0.topicID).state(of: $0.partition).leader
    }
    let options = CallRouting.options(context, until: monotonicNow() + CallRouting.formerNodeMax)
    return await withTaskGroup(of: [(API.ListOffsetsPartition, API.ListedOffset)].self) { group in
      for case (let leader?, let share) in shares where leader != id {
        guard let address = image.broker(leader)?.registration.listeners.first else { continue }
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
      let bounds = try partition.state.offsets(isComplete: item.at != .earliest(true))
      let log = partition.log
      var listed = API.ListedOffset(
        topic: partition.state.topic.description, topicID: place.topic.bytes, partition: item.partition)
      func answer(_ offset: Offset, _ epoch: LeaderEpoch?) {
        listed.offset = offset.rawValue
        listed.leaderEpoch = (epoch ?? bounds.leaderEpoch).rawValue
        completion(.success(listed))
      }
      func found(_ result: Result<TimestampedOffset?, LogFailure>) {
        switch result {
        case .success(let found?):
          listed.timestampMs = found.timestamp.rawValue
          answer(found.offset, log.epochs.epoch(at: found.offset))
        case .success(nil): completion(.success(listed))
        case .failure(let failure): completion(.failure(partition.refusal(failure)))
        }
      }
      switch item.at {
      case .earliest(true): answer(log.logStartOffset, log.epochs.epoch(at: log.logStartOffset))
      case nil, .latest(true): answer(bounds.limit, nil)
      case .timestampMs(let time):
        log.offset(atOrAfter: Timestamp(time), below: bounds.limit, unless: givenUp, completion: found)
      case .maxTimestamp(true): log.newest(below: bounds.limit, unless: givenUp, completion: found)
      case .earliest, .latest, .maxTimestamp:
        throw Refusal(.invalidRequest, "earliest, latest and max_timestamp must be true if set", field: "partitions.at")
      }
    }
  }

  /// `DeleteRecords`: deletes the records before an offset.
  func deleteRecords(
    _ request: API.DeleteRecordsRequest, _ context: CallContext
  ) async throws -> API.DeleteRecordsResponse {
    let partitions = try await each(request.partitions, context) { [self] item, topic, place in
      if topic.name.isInternal, context.callingNode == nil {
        throw Refusal(.permissionDenied, "\"\(topic.name)\" is internal: only the cluster's nodes delete from it")
      }
      return try await onLeader(
        place, context, API.Broker.deleteRecords, API.DeleteRecordsRequest(partitions: [item]),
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

  /// Processes each item of a call separately and returns the answers in order. Refused items carry their error.
  private func each<Item: Sendable, Answer: Sendable>(
    _ items: [Item], _ context: CallContext,
    _ body: @escaping @Sendable (Item, Topic, TopicPartition) async throws -> Answer,
    refused: @escaping @Sendable (Item, Topic?, Refusal) -> Answer,
    place: @escaping @Sendable (Item) throws -> (Topic, Int32)
  ) async throws -> [Answer] {
    guard items.count <= Self.itemsMax else {
      throw Refusal(.invalidRequest, "more than \(Self.itemsMax) partitions are given", field: "partitions")
    }
    return await withTaskGroup(of: (Int, Answer).self) { group in
      for (index, item) in items.enumerated() {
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
      var answers = [Answer?](repeating: nil, count: items.count)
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
      local: { try await withCancellationLatch(local) }
    ) { channel, options in
      try await channel.respond(method, request, options: options).map(remote)
    }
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
