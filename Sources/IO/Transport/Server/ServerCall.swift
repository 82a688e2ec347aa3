import Bytes
import Model
import Runtime

/// The server's side of a call, with encoded messages. Belongs to its connection's loop.
///
/// Objects are reused for later calls, as streams are. Code that keeps one must compare `generation` before using it.
final class ServerCall {
  /// The phase of a call. Phases only move forward, until the object is reused.
  private enum Phase {
    /// Unary: waiting for the request, or for confirmation that it is the only one.
    case collecting(ByteSlice?)
    /// Unary: the handler is running.
    case running
    /// The receiver gets messages as they arrive.
    case streaming(any CallReceiver)
    /// The handler is no longer involved.
    case over
  }

  private static let noHeaders = HeaderBlock()

  /// Incremented when a call has ended.
  private(set) var generation: UInt32 = 0
  private let stream: HTTP2Stream
  private let connection: ServerConnection
  private var phase = Phase.over
  private var route: Route?
  private var headers: HeaderBlock
  private var deadline: Instant?
  private var requestsAreGzip = false
  /// True if the headers say that messages may be compressed.
  private var announcesGzip = false
  private var inflation: Inflater.Job?
  private var isAnswered = false
  /// True if the last request message was compressed.
  private(set) var requestWasCompressed = false
  /// Called once if the call ends before it has been answered.
  var cancelled: ((CallEnd) -> Void)?
  /// Sent before the first message.
  var initialMetadata = Metadata()
  /// Unary: sent with the status.
  var trailers = Metadata()
  /// Unary: whether to compress the response.
  var isResponseCompressed = false

  init(stream: HTTP2Stream, connection: ServerConnection) {
    self.stream = stream
    self.connection = connection
    headers = stream.incoming
  }

  var loop: EventLoop { connection.facts.loop }
  var requests: MessageDecoder { connection.server.requests }
  /// True once the call has been answered.
  var isOver: Bool { isAnswered }
  var isWritable: Bool { !isAnswered && stream.isWritable }
  /// The call's context, which handlers may keep.
  var context: CallContext {
    CallContext(path: route?.path ?? "", deadline: deadline, facts: connection.facts, headers: headers)
  }

  // MARK: The beginning

  /// Starts a call once its headers are complete.
  func begin(_ block: HeaderBlock) {
    headers = block
    isAnswered = false
    initialMetadata = Metadata()
    trailers = Metadata()
    isResponseCompressed = false
    let request = ParsedRequestHeaders(block)
    requestsAreGzip = request.encoding == .gzip
    route = connection.router.routes.find(request.path)
    guard accepts(request), let route else { return }
    setDeadline(request.timeout)
    guard !isAnswered else { return }
    if let authorize = connection.router.authorize, let refusal = authorize(context) { return fail(refusal) }
    stream.usesMemoryBudget = route.usesMemoryBudget
    switch route.action {
    case .unary: phase = .collecting(nil)
    case .stream(let open):
      if let receiver = open(self), !isAnswered { phase = .streaming(receiver) }
    }
  }

  /// Rejects requests that are not gRPC calls of an existing method. Returns false if it did.
  private func accepts(_ request: ParsedRequestHeaders) -> Bool {
    guard headers.listBytes <= stream.headerListBytesMax else {
      let limit = stream.headerListBytesMax
      fail(
        .tooLarge(
          "the request has \(headers.listBytes) bytes of headers; the limit is \(limit)", node: connection.facts.node))
      return false
    }
    guard request.isPost, request.isGRPC else {
      refuseHTTP(request)
      return false
    }
    if route == nil {
      // Most often, a client has called the port of another service.
      let services = connection.router.publicServices.joined(separator: ", ")
      let message = "there is no method \(request.pathText) here; this node serves \(services)"
      fail(Status(Refusal(.unsupported, message), node: connection.facts.node))
    } else if request.encoding == .unknown {
      let name = headers.text("grpc-encoding") ?? ""
      fail(
        Status(
          Refusal(.unsupportedCompression, "messages compressed with \"\(name)\" cannot be read; gzip can"),
          code: .unimplemented, node: connection.facts.node), acceptEncoding: true)
    } else if request.hasMalformedTimeout {
      fail(Status(.internal, "the header grpc-timeout is malformed"))
    } else if request.hasBinaryMetadata {
      do throws(Status) { _ = try headers.metadata() } catch { fail(error) }
    }
    return !isAnswered
  }

  private func setDeadline(_ timeout: Duration?) {
    deadline = timeout.map { loop.now + $0 }
    guard let timeout else { return }
    guard timeout > .zero else { return fail(Status(.deadlineExceeded, "the deadline had passed on arrival")) }
    if let deadline, let session = stream.session { connection.deadlines.watch(deadline, of: session) }
  }

  /// The deadline of an unanswered call; nil if it has been answered or has no deadline.
  var awaitedUntil: Instant? { isAnswered ? nil : deadline }

  func deadlinePassed() {
    guard !isAnswered else { return }
    let refusal = Refusal(.deadlineExceeded, "the deadline passed before the call was done")
    abort(Status(refusal, node: connection.facts.node), .deadlineExceeded)
  }

  /// Has a task handle the call, in its turn.
  func startTask(isCostly: Bool = false, _ body: @escaping @Sendable () async -> Void) -> CallTasks.Handle {
    connection.tasks.add(isCostly: isCostly, body)
  }

  // MARK: The answer

  /// Sends the headers. Has no effect if they have been sent.
  func sendHeaders(mayCompress: Bool = false) {
    guard !isAnswered, !stream.hasSentHeaders else { return }
    let isGzip = mayCompress && ParsedRequestHeaders(headers).acceptsGzip
    announcesGzip = isGzip
    guard !initialMetadata.isEmpty else {
      return stream.send(headers: isGzip ? StaticHeaders.gzipAnswer : StaticHeaders.answer)
    }
    let block = HeaderBlock()
    block.append(":status", "200")
    block.append("content-type", "application/grpc")
    if isGzip { block.append("grpc-encoding", GzipCodec.name) }
    block.append(initialMetadata)
    stream.send(headers: block)
  }

  /// Queues a message. `compress` has an effect only if the caller supports gzip and the first message requested it
  /// too.
  func send(_ head: ByteSlice, _ payload: Payload, compress: Bool = false) {
    guard !isAnswered else { return }
    guard head.count + payload.count <= UInt32.max else {
      return fail(Status(.internal, "an answer of \(head.count + payload.count) bytes does not fit a message"))
    }
    guard admit(head.count + payload.countInMemory) else { return }
    sendHeaders(mayCompress: compress)
    if compress, announcesGzip, let slices = payload.slices {
      do throws(Status) {
        let packed = try GzipCodec.compress([head] + slices)
        stream.send(message: packed, payload: .none, isCompressed: true)
      } catch { fail(error) }
    } else {
      stream.send(message: head, payload: payload, isCompressed: false)
    }
  }

  /// Ends the call instead of queuing `bytes` more, if its connection has left too much unread. Returns false if it did.
  ///
  /// The status is that of a lost connection, because the call may have had its effect.
  private func admit(_ bytes: Int) -> Bool {
    guard bytes >= UnreadLimit.answerBytesMin, stream.usesMemoryBudget,
      let limit = UnreadLimit.ofConnection(whileAllHold: MemoryBudget.queued.heldBytes),
      let unread = stream.session?.openStreamObjects.reduce(0, { $0 + $1.chargedBytes }), unread > limit
    else { return true }
    let status = Status(
      .unavailable,
      "the answer was dropped, because \(unread >> 20) MiB of answers are unread on this connection: read or cancel "
        + "its other calls")
    fail(status)
    // The handler is still sending.
    loop.schedule(after: .zero) { [self, generation] in if self.generation == generation { conclude(.failed(status)) } }
    return false
  }

  /// Ends the call successfully.
  func finish(_ trailers: Metadata = Metadata()) {
    guard !isAnswered else { return }
    guard stream.hasSentHeaders else { return end(Status(.ok, "", trailers: trailers)) }
    isAnswered = true
    if trailers.isEmpty { stream.finishOK() } else { stream.finish(trailers: connection.trailers(trailers)) }
    if case .running = phase { phase = .over }
    if !stream.isRemoteEnded { stream.discardIncoming() }
  }

  /// Ends the call with an error status, after sending what is queued.
  func fail(_ status: Status, acceptEncoding: Bool = false) {
    guard !isAnswered else { return }
    end(status, acceptEncoding: acceptEncoding)
  }

  private func end(_ status: Status, acceptEncoding: Bool = false) {
    isAnswered = true
    let block = HeaderBlock()
    if stream.hasSentHeaders {
      block.append(status)
      stream.finish(trailers: block)
    } else {
      block.append(":status", "200")
      block.append("content-type", "application/grpc")
      if acceptEncoding { block.append("grpc-accept-encoding", GzipCodec.accepted) }
      block.append(initialMetadata)
      block.append(status)
      stream.send(headers: block, endOfStream: true)
    }
    switch phase {
    case .collecting, .running: phase = .over
    case .streaming, .over: break
    }
    if !stream.isRemoteEnded { stream.discardIncoming() }
  }

  /// Ends the call without its handler, and notifies the handler.
  func abort(_ status: Status, _ end: CallEnd) {
    guard !isAnswered else { return }
    if end == .deadlineExceeded, stream.queuedBytes > 0 { resetUnlessRead() }
    fail(status)
    conclude(end)
  }

  /// A status behind queued data never arrives if the caller has stopped reading. The reset is delayed because gRPC for
  /// Go reports a reset within a message as INTERNAL.
  private func resetUnlessRead() {
    _ = connection.facts.loop.schedule(after: .milliseconds(500)) { [weak stream, generation = stream.generation] in
      if stream?.generation == generation { stream?.reset(.cancel) }
    }
  }

  /// Sends a plain HTTP response to a client that does not use gRPC, such as a browser.
  private func refuseHTTP(_ request: ParsedRequestHeaders) {
    isAnswered = true
    let (status, text): (String, String) =
      if route == nil {
        ("404", "There is no method \(request.pathText) here. This server speaks gRPC.\n")
      } else if !request.isPost {
        ("405", "Methods of gRPC are called by POST.\n")
      } else {
        ("415", "The content-type must be application/grpc.\n")
      }
    let block = HeaderBlock()
    block.append(":status", status)
    if status == "405" { block.append("allow", "POST") }
    block.append("content-type", "text/plain; charset=utf-8")
    block.append("content-length", String(text.utf8.count))
    stream.send(headers: block, endOfStream: request.isHead)
    if !request.isHead {
      stream.send(raw: ByteSlice(Array(text.utf8)))
      stream.finish()
    }
    if !stream.isRemoteEnded { stream.discardIncoming() }
  }

  // MARK: Back-pressure

  func pauseReceiving() { stream.pauseReceiving() }
  func resumeReceiving() { stream.resumeReceiving() }

  // MARK: The end

  /// Notifies the handler, once, that the call has ended.
  private func conclude(_ end: CallEnd) {
    let phase = self.phase
    let cancelled = self.cancelled
    self.phase = .over
    self.cancelled = nil
    if let job = inflation.take() { connection.server.inflater.cancel(job) }
    switch phase {
    case .streaming(let receiver): receiver.closed(end)
    case .collecting, .running, .over: if end != .finished { cancelled?(end) }
    }
  }
}

extension ServerCall: HTTP2StreamHandler {
  func messageReceived(_ message: ByteSlice, isCompressed: Bool) {
    requestWasCompressed = isCompressed
    guard isCompressed else { return take(message) }
    do throws(Status) { try decompress(message) } catch { abort(error, .failed(error)) }
  }

  private func take(_ message: ByteSlice) {
    switch phase {
    case .collecting(nil): phase = .collecting(message)
    case .collecting: fail(.secondRequest)
    case .streaming(let receiver): receiver.messageReceived(message)
    case .running, .over: break
    }
  }

  private func decompress(_ message: ByteSlice) throws(Status) {
    guard requestsAreGzip else {
      throw Status(.internal, "a message is marked as compressed, but the call has no grpc-encoding")
    }
    if let plain = try Inflater.quickly(message, bytesMax: stream.messageBytesMax) { return takeInflated(plain) }
    let inflater = connection.server.inflater
    stream.hold()
    let job = inflater.add(message, bytesMax: stream.messageBytesMax, to: connection.inflations) { [self] in
      decompressed($0)
    }
    inflation = job
    inflater.slowDown(context, for: job)
  }

  /// A request can be held for as long as its caller likes, so what it has grown to counts towards the budget.
  private func takeInflated(_ plain: ByteSlice) {
    guard let charged = MessageMemory.shared.chargedCopy(of: plain) else {
      return messageRefused(.overBudget(announced: plain.count))
    }
    take(charged)
  }

  private func decompressed(_ result: Result<ByteSlice, Status>) {
    inflation = nil
    guard !isAnswered else { return }
    let current = generation
    switch result {
    case .success(let plain): takeInflated(plain)
    case .failure(let status): abort(status, .failed(status))
    }
    if generation == current { stream.release() }
  }

  func endReceived() {
    switch phase {
    case .collecting(let message?):
      guard case .unary(let handler)? = route?.action else { return }
      phase = .running
      handler(self, message)
    case .collecting(nil): fail(.missingRequest)
    case .streaming(let receiver): receiver.halfClosed()
    case .running, .over: break
    }
  }

  func messageRefused(_ refusal: MessageRefusal) {
    let status =
      switch refusal {
      case .tooLarge(let announced, let limit):
        Status.tooLarge(
          "a message of \(announced) bytes is over the limit of \(limit) bytes", node: connection.facts.node)
      case .overBudget(let announced):
        Status(
          Refusal(.resourceExhausted, "no room for a message of \(announced) bytes now"), node: connection.facts.node)
      case .malformed(let words): Status(.internal, words)
      }
    abort(status, .failed(status))
  }

  func writable() {
    if case .streaming(let receiver) = phase { receiver.writable() }
  }

  func streamClosed(_ end: StreamEnd) {
    let wasAnswered = isAnswered
    isAnswered = true
    switch end {
    case .finished: conclude(wasAnswered ? .finished : .cancelled)
    case .reset(let code):
      conclude(wasAnswered && code == HTTP2ErrorCode.noError.rawValue ? .finished : .cancelled)
    case .unprocessed: conclude(.cancelled)
    case .connectionLost(let reason): conclude(.connectionLost(reason))
    }
    generation &+= 1
    cancelled = nil
    // Release the header block, so that the stream can reuse it if nothing else refers to it.
    headers = Self.noHeaders
  }

  func headersReceived(_ headers: HeaderBlock) {}
  func trailersReceived(_ trailers: HeaderBlock) {}
}
