import Bytes
import Messages
import Model
import Runtime

/// A response message, after decompression.
struct ReceivedMessage: Sendable {
  var bytes: ByteSlice
  var wasCompressed: Bool
}

/// Receives a call's events, on the channel's loop.
protocol ClientCallHandler: AnyObject {
  /// The response has started.
  func responseBegan(_ metadata: Metadata)
  /// A message has arrived. More follow unless receiving is paused.
  func messageReceived(_ message: ReceivedMessage)
  /// More messages may be sent.
  func writable()
  /// The call has ended. Always called exactly once, as the last event.
  func ended(_ status: Status)
}

/// A call, from its creation to its end. Waits for a connection, and then uses a stream on it.
///
/// Belongs to the channel's loop once started. If the server has certainly not processed the stream, the call is
/// retried with the messages sent so far. They are kept until the response starts, up to `keptBytesMax` in addition to
/// one message.
final class ClientCall {
  private enum State {
    /// Not on a connection, before the first attempt or between attempts.
    case waiting
    /// On a stream.
    case open(HTTP2Stream)
    /// Ended.
    case ended
  }

  private struct OutgoingMessage {
    var head: ByteSlice
    var payload: Payload
    var isCompressed: Bool
    var count: Int { head.count + payload.count }
  }

  private static let keptBytesMax = 1 << 20
  private static let reopensMax = 5

  let options: CallOptions
  /// True while the call is in the channel's queue, which sets this.
  var isWaiting = false
  /// Answers `pageOffset(forMessageStarting:)`.
  var placement: ((UnsafeRawBufferPointer) -> Int?)?
  private let core: ChannelCore
  /// Keeps the channel open until the call has ended.
  private var channel: Channel?
  private let path: String
  private var handler: (any ClientCallHandler)?
  private var state = State.waiting
  private var reader = ResponseParser()
  private var kept: [OutgoingMessage] = []
  private var keptBytes = 0
  private var canReopen = true
  private var reopens = 0
  private var isFinished = false
  private var isPaused = false
  private var wasFull = false
  private var deadline: Instant?
  /// The timer for a call that is not in the channel's list of deadlines.
  var timer: LoopTimer?
  /// The call's position in the channel's list of deadlines.
  var deadlinePlace = ClientDeadlines.Place()

  /// Creates a call without starting it. May be called on any thread.
  init(
    _ core: ChannelCore, of channel: Channel, path: String, options: CallOptions, handler: any ClientCallHandler
  ) {
    self.core = core
    self.channel = channel
    self.options = options
    self.handler = handler
    self.path = path
  }

  /// True once the handler has been told that the call has ended.
  var isEnded: Bool {
    if case .ended = state { true } else { false }
  }

  var isUnsent: Bool {
    if case .waiting = state { true } else { false }
  }

  /// Starts the call.
  func start() {
    guard !isEnded else { return }
    if let timeout = options.timeout {
      let deadline = core.loop.now + timeout
      self.deadline = deadline
      core.watch(self, until: deadline)
    }
    core.start(self)
  }

  /// Cancels the call.
  func cancel(_ status: Status = Status(.cancelled, "the caller cancelled the call")) {
    if case .open(let stream) = state { stream.reset(.cancel) }
    end(status)
  }

  /// Ends the call without notifying the server, because there is no open stream.
  func end(_ status: Status) {
    guard !isEnded else { return }
    var status = status
    // The call is not on a stream, or the server said that it had not processed it.
    if case .waiting = state { status.isUnprocessed = true }
    state = .ended
    timer?.cancel()
    timer = nil
    kept = []
    placement = nil
    core.ended(self)
    let handler = self.handler
    self.handler = nil
    handler?.ended(status)
    channel = nil
  }

  /// Ends the call because its deadline has passed.
  func deadlinePassed() {
    let waited = options.timeout.map { $0.inWords } ?? "its time"
    let report = if case .waiting = state { ": \(core.connectionReport)" } else { "" }
    cancel(Status(.deadlineExceeded, "no answer within \(waited)\(report)"))
  }
}

// MARK: - Sending

extension ClientCall {
  /// False while too much is queued. `writable` is called when that changes.
  var isWritable: Bool {
    switch state {
    case .waiting: keptBytes < core.options.writableMarkBytes
    case .open(let stream): stream.isWritable
    case .ended: false
    }
  }

  /// Queues a message. `compress` has an effect only if the call's options enable compression.
  func send(_ message: EncodedMessage, compress: Bool = true) {
    guard !isFinished, !isEnded else { return }
    let outgoing = outgoing(message, compress: compress && options.compress)
    if canReopen, kept.isEmpty || keptBytes + outgoing.count <= Self.keptBytesMax || !isOpen {
      kept.append(outgoing)
      keptBytes += outgoing.count
    } else {
      forget()
    }
    if case .open(let stream) = state { send(outgoing, on: stream) }
    if !isWritable { wasFull = true }
  }

  /// Ends the request stream.
  func finishSending() {
    guard !isFinished, !isEnded else { return }
    isFinished = true
    if case .open(let stream) = state { stream.finish() }
  }

  private var isOpen: Bool {
    if case .open = state { true } else { false }
  }

  /// Opens a stream on a connection. Returns false if the connection accepts no more streams.
  func open(on session: HTTP2Session) -> Bool {
    guard case .waiting = state else { return true }
    let timeLeft = deadline.map { $0 - core.loop.now }
    guard let stream = session.openStream(core.headers.block(path, options, timeLeft: timeLeft), handler: self) else {
      return false
    }
    state = .open(stream)
    if isPaused { stream.pauseReceiving() }
    for message in kept { send(message, on: stream) }
    if isFinished { stream.finish() }
    if keptBytes > Self.keptBytesMax, kept.count > 1 { forget() }
    if wasFull, stream.isWritable { writable() }
    return true
  }

  private func send(_ message: OutgoingMessage, on stream: HTTP2Stream) {
    stream.send(message: message.head, payload: message.payload, isCompressed: message.isCompressed)
  }

  /// Discards the kept messages, after which the call can no longer be retried.
  private func forget() {
    canReopen = false
    kept = []
    keptBytes = 0
  }

  private func outgoing(_ message: EncodedMessage, compress: Bool) -> OutgoingMessage {
    if compress, let payload = message.payload.slices,
      let compressed = try? GzipCodec.compress([message.head] + payload)
    {
      return OutgoingMessage(head: compressed, payload: .none, isCompressed: true)
    }
    return OutgoingMessage(head: message.head, payload: message.payload, isCompressed: false)
  }
}

// MARK: - Receiving

extension ClientCall: HTTP2StreamHandler {
  /// Pauses receiving. Flow control then makes the server pause too.
  func pauseReceiving() {
    isPaused = true
    if case .open(let stream) = state { stream.pauseReceiving() }
  }

  /// Resumes receiving.
  func resumeReceiving() {
    isPaused = false
    if case .open(let stream) = state { stream.resumeReceiving() }
  }

  func headersReceived(_ block: HeaderBlock) {
    guard isOpen else { return }
    forget()
    do {
      try core.latestAnswer.headers(block, to: &reader)
      handler?.responseBegan(reader.initialMetadata)
    } catch {
      cancel(error)
    }
  }

  func pageOffset(forMessageStarting bytes: UnsafeRawBufferPointer) -> Int? { placement?(bytes) }

  func messageReceived(_ message: ByteSlice, isCompressed: Bool) {
    guard isOpen else { return }
    do {
      let bytes = try reader.message(message, isCompressed: isCompressed, bytesMax: core.options.messageBytesMax)
      handler?.messageReceived(ReceivedMessage(bytes: bytes, wasCompressed: isCompressed))
    } catch {
      cancel(error)
    }
  }

  func messageRefused(_ refusal: MessageRefusal) {
    switch refusal {
    case .tooLarge(let announced, let limit):
      cancel(Status(.resourceExhausted, "the answer has \(announced) bytes; at most \(limit) are allowed"))
    case .overBudget(let announced):
      cancel(
        Status(.resourceExhausted, "no memory for an answer of \(announced) bytes: too many responses are unread"))
    case .malformed(let reason):
      cancel(Status(.internal, "the answer is malformed: \(reason)"))
    }
  }

  func trailersReceived(_ trailers: HeaderBlock) { core.latestAnswer.trailers(trailers, to: &reader) }

  func endReceived() {
    guard case .open(let stream) = state else { return }
    // The server has responded without waiting for the rest of the request.
    if !isFinished { stream.reset(.noError) }
    end(reader.end)
  }

  func writable() {
    guard wasFull, isWritable else { return }
    wasFull = false
    handler?.writable()
  }

  func streamClosed(_ end: StreamEnd) {
    guard isOpen else { return }
    switch end {
    case .finished: self.end(reader.end)
    case .reset(let code): self.end(Status(resetCode: code))
    case .connectionLost(let reason): self.end(Status(.unavailable, "the connection was lost: \(reason)"))
    case .unprocessed(let reason):
      guard canReopen, reopens < Self.reopensMax else {
        state = .waiting
        return self.end(Status(.unavailable, "the server did not accept the call: \(reason)"))
      }
      reopens += 1
      state = .waiting
      core.startAgain(self)
    }
  }
}
