internal import Bytes
internal import Messages
internal import Model
internal import Node
internal import Partition
internal import Runtime
internal import Transport

/// A `Consume` call to another broker, for the partitions that are opened within one turn of the loop.
///
/// Answers waiting for callers use up memory that everything received by this broker shares. So each caller may hold
/// little. If a caller stops reading, the call is cancelled and its answers are dropped. It is later repeated from there.
final class ConsumeRelay: ReadRelay, ClientStreamHandler {
  /// With this many bytes waiting for the caller, the other broker is paused. Also the size of one answer.
  private static let bytesMax = 256 << 10
  /// Answers up to this size are passed on even while memory is short, as copies that leave it to requests.
  private static let smallBytesMax = 64 << 10
  /// How long the caller may take nothing while answers wait for it.
  private static let patience = Duration.seconds(5)

  private let channel: Channel
  private let readOptions: ReadOptions
  private let context: CallContext
  private var sources: [TopicPartition: RemoteSource] = [:]
  private var stream: ClientStreamCall<NewswireV1.ConsumeRequest, RawMessage>?
  /// The size of the answers that wait.
  private var bytes = 0 { didSet { context.reserve(bytes - oldValue) } }
  /// The sources that may have answers waiting, including those that have left.
  private var holders: [TopicPartition: RemoteSource] = [:]
  private var isPaused = false
  /// Runs while answers wait.
  private var stall: LoopTimer?
  private(set) var takesMore = true

  init(_ channel: Channel, _ readOptions: ReadOptions, _ context: CallContext) {
    self.channel = channel
    self.readOptions = readOptions
    self.context = context
    let relay = LoopBound(self, on: context.loop)
    context.loop.execute { relay.value.begin() }
  }

  private func begin() {
    takesMore = false
    guard !sources.isEmpty else { return }
    let request = NewswireV1.ConsumeRequest(
      partitions: sources.values.sorted { $0.place < $1.place }.map(\.wanted), form: readOptions.form,
      untilEnd: readOptions.untilEnd, maxBytes: Int32(min(readOptions.bytesMax, Self.bytesMax)), rack: readOptions.rack,
      checked: readOptions.isChecked)
    // Without the caller's deadline, which would end single partitions here just before it ends the call.
    let options = CallRouting.options(context, until: nil)
    stream = channel.open(NewswireV1.Broker.consume.raw, options: options, handler: self)
    stream?.send(request)
    stream?.finishSending()
  }

  // MARK: Sources

  func add(_ source: RemoteSource) { sources[source.place] = source }

  func remove(_ source: RemoteSource) {
    sources[source.place] = nil
    guard sources.isEmpty else { return }
    let stream = stream.take()
    stream?.cancel()
  }

  func isAwaited(_ source: RemoteSource) {}

  func passedOn(_ answer: RelayedAnswer) {
    bytes -= Self.roughSize(of: answer)
    stall.take()?.cancel()
    if bytes > 0 { watchCaller() } else if !holders.isEmpty { holders = [:] }
    guard isPaused, bytes < Self.bytesMax / 2 else { return }
    isPaused = false
    stream?.resumeReceiving()
  }

  /// The approximate size in memory.
  private static func roughSize(of answer: RelayedAnswer) -> Int {
    100 + answer.response.batches.count + answer.records.weight
  }

  private func watchCaller() {
    guard stall == nil else { return }
    stall = context.loop.schedule(after: Self.patience) { [weak self] in
      guard let self else { return }
      stall = nil
      giveUp()
      for source in holders.values { source.dropAnswers() }
    }
  }

  /// Cancels the call, unless a partition has no offset to resume at yet: its end would have moved.
  @discardableResult
  private func giveUp(_ failure: Refusal? = nil) -> Bool {
    guard !sources.values.contains(where: \.position.needsEnd) else { return false }
    for source in Array(sources.values) { source.close(failure) }
    return true
  }

  // MARK: The other broker

  func onHeaders(_ metadata: Metadata) {}
  func onWritable() {}

  func onMessage(_ message: RawMessage) {
    do {
      let (answer, records) = try NewswireV1.ConsumeResponse.decode(apart: message.bytes)
      take(answer, records)
    } catch { stream?.cancel(Status(unreadable: error)) }
  }

  private func take(_ answer: NewswireV1.ConsumeResponse, _ records: PackedRecords) {
    let place = TopicID(bytes: answer.topicID).map {
      TopicPartition(topic: $0, partition: PartitionIndex(answer.partition))
    }
    guard let source = place.flatMap({ sources[$0] }) else {
      // The partition is read elsewhere by now. Only a new call can leave it out.
      if answer.error == nil { giveUp() }
      return
    }
    var answer = answer
    if let batches = answer.batches.slice, !batches.isEmpty, !context.hasRoomToForward {
      let message = "too many records from other brokers wait here for slow readers: read from the leader"
      if batches.count > Self.smallBytesMax, giveUp(Refusal(.resourceExhausted, message)) { return }
      answer.batches = .bytes(batches.withUnsafeBytes(ByteSlice.init(copying:)))
    }
    bytes += Self.roughSize(of: (answer, records))
    source.take(answer, records)
    guard !source.answers.isEmpty else { return }
    holders[source.place] = source
    watchCaller()
    guard !isPaused, bytes >= Self.bytesMax else { return }
    isPaused = true
    stream?.pauseReceiving()
  }

  func onClosed(_ status: Status) {
    stream = nil
    let failure =
      status.code == .ok ? Refusal(.leaderNotAvailable, "the leader has ended the call") : Refusal(status.ofReading)
    for source in Array(sources.values) { source.close(failure) }
  }
}

extension RemoteSource {
  fileprivate var wanted: NewswireV1.ConsumePartition {
    let start: NewswireV1.ConsumePartition.OneOfStart =
      switch position {
      case .offset(let offset): .offset(offset.rawValue)
      case .timestamp(let time): .timestampMs(time.rawValue)
      case .beginning: .beginning(true)
      case .end: .end(true)
      }
    return NewswireV1.ConsumePartition(
      topicID: place.topic.bytes, partition: place.partition.rawValue, start: start,
      leaderEpoch: history.servedIn?.rawValue, epochs: history.epochStarts)
  }
}
