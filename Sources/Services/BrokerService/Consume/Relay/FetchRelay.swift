internal import Bytes
internal import Messages
internal import Model
internal import Node
internal import Partition
internal import Runtime
internal import Transport

/// `Fetch` calls to another broker, each for all of its partitions, and only when the caller has got to one of them.
///
/// The first call returns what is there. Later ones wait for more.
final class FetchRelay: ReadRelay {
  /// One call, with the sources in the order of its request.
  private final class Round: ClientStreamHandler {
    let sources: [RemoteSource]
    var call: ClientStreamCall<NewswireV1.FetchRequest, RawMessage>?
    var completion: ((Result<RawMessage, Refusal>) -> Void)?
    private var response = RawMessage()

    init(_ sources: [RemoteSource]) { self.sources = sources }

    func onHeaders(_ metadata: Metadata) {}
    func onWritable() {}
    func onMessage(_ message: RawMessage) { response = message }
    func onClosed(_ status: Status) {
      completion?(status.code == .ok ? .success(response) : .failure(Refusal(status.ofReading)))
    }
  }

  /// With more partitions, a full response could exceed the size of a message.
  private static let sourcesMax = 1000

  private let channel: Channel
  private let readOptions: ReadOptions
  private let context: CallContext
  /// How many bytes the caller's response still needs, and how many fit into it.
  private let room: () -> (missing: Int, free: Int)
  private var sources: [RemoteSource] = []
  private var openCount = 0
  private var round: Round?
  private var isScheduled = false

  init(
    _ channel: Channel, _ readOptions: ReadOptions, _ context: CallContext,
    room: @escaping () -> (missing: Int, free: Int)
  ) {
    self.channel = channel
    self.readOptions = readOptions
    self.context = context
    self.room = room
  }

  var takesMore: Bool { openCount < Self.sourcesMax }

  func add(_ source: RemoteSource) {
    sources.append(source)
    openCount += 1
  }

  func remove(_ source: RemoteSource) {
    openCount -= 1
    guard openCount == 0 else { return }
    sources = []
    cancelRound()
  }

  func isAwaited(_ source: RemoteSource) { askSoon() }

  func passedOn(_ answer: RelayedAnswer) {}

  /// Asks after this turn of the loop, in which the caller may get to more partitions, or have enough.
  private func askSoon() {
    guard !isScheduled else { return }
    isScheduled = true
    let relay = LoopBound(self, on: context.loop)
    context.loop.execute { relay.value.ask() }
  }

  private func ask() {
    isScheduled = false
    sources.removeAll { !$0.isOpen }
    let asked = Set((round?.sources ?? []).map(ObjectIdentifier.init))
    guard sources.contains(where: { $0.isAwaited && !asked.contains(ObjectIdentifier($0)) }) else { return }
    // A call that does not wait is about to return, and is followed by another if necessary.
    guard round?.sources.allSatisfy({ $0.hasAnswered || !$0.isOpen }) ?? true else { return }
    cancelRound()
    let wanted = sources.filter { $0.isAwaited || !$0.hasAnswered }
    let (waits, room) = (wanted.allSatisfy(\.hasAnswered), room())
    // Other brokers may bring what is missing, so no call waits for all of it.
    let request = NewswireV1.FetchRequest(
      partitions: wanted.map(\.wanted), form: readOptions.form,
      maxWait: waits ? GoogleProtobuf.Duration(FetchOperation.waitMax) : nil,
      minBytes: waits ? 0 : Int32(max(0, room.missing)), maxBytes: Int32(max(1, room.free)), rack: readOptions.rack,
      checked: readOptions.isChecked)
    let round = Round(wanted)
    self.round = round
    round.completion = { [weak self] in self?.answered(wanted, $0) }
    let options = CallRouting.options(context, until: nil)
    round.call = channel.open(NewswireV1.Broker.fetch.raw, options: options, handler: round)
    round.call?.send(request)
    round.call?.finishSending()
  }

  private func cancelRound() {
    guard let round = round.take() else { return }
    round.completion = nil
    round.call?.cancel()
  }

  private func answered(_ asked: [RemoteSource], _ result: Result<RawMessage, Refusal>) {
    round = nil
    do throws(Refusal) {
      for (source, (answer, records)) in zip(asked, try result.get().split(into: asked.count)) where source.isOpen {
        let isNews = !source.hasAnswered || answer.error != nil || answer.nextOffset != source.offset
        if isNews { source.take(answer, records) }
      }
    } catch {
      for source in asked { source.close(error) }
    }
    askSoon()
  }
}

extension RemoteSource {
  /// A `Fetch` always names offsets.
  fileprivate var offset: Int64 { if case .offset(let offset) = position { offset.rawValue } else { -1 } }

  fileprivate var wanted: NewswireV1.FetchPartition {
    NewswireV1.FetchPartition(
      topicID: place.topic.bytes, partition: place.partition.rawValue, offset: offset, maxBytes: Int32(bytesMax),
      epochs: history.epochStarts)
  }
}

extension RawMessage {
  /// The answers of a `FetchResponse` for the `count` partitions of its request, each with its share of the batches.
  fileprivate func split(into count: Int) throws(Refusal) -> [RelayedAnswer] {
    let (response, records): (NewswireV1.FetchResponse, [PackedRecords])
    do { (response, records) = try NewswireV1.FetchResponse.decode(apart: bytes) } catch {
      throw Refusal(Status(unreadable: error))
    }
    let sizes = response.partitions.map(\.batchesBytes)
    guard sizes.count == count, let batches = response.batches.slice?.divided(into: sizes) else {
      throw Refusal(.internal, "the leader's answer to a fetch does not match the request")
    }
    let answers = zip(response.partitions, batches).map { part, batches in
      NewswireV1.ConsumeResponse(
        highWatermark: part.highWatermark, logStartOffset: part.logStartOffset, lastStableOffset: part.lastStableOffset,
        nextOffset: part.nextOffset, leaderEpoch: part.leaderEpoch, error: part.error, epochs: part.epochs,
        batches: .bytes(batches))
    }
    return Array(zip(answers, records))
  }
}
