import Bytes
public import Messages
import Model
import Runtime
import Synchronization

extension Router {
  /// Adds a unary method, handled by a task on the connection's loop. A thrown `Status` or `Refusal` becomes the
  /// response.
  ///
  /// A method `isCostly` if its calls hold much memory while they wait for others. Only a few such calls of a connection
  /// are handled at a time.
  public mutating func unary<Q: Message, R: Message>(
    _ method: Method<Q, R>, isCostly: Bool = false,
    async handler: @escaping @Sendable (Q, CallContext) async throws -> R
  ) {
    precondition(method.kind == .unary, "\(method.path) is not unary")
    add(method.path) { call, bytes in
      let answer = ResponseMetadata()
      let context = call.context.answering(with: answer)
      let bound = LoopBound(UnaryCall<R>(call), on: context.loop)
      // It waits encoded, which is smaller and counts towards the budget. While it is handled, it has a share instead.
      let waiting = Mutex(bytes)
      let task = call.startTask(isCostly: isCostly) {
        do {
          let admitted = try waiting.withLock { bytes in
            defer { bytes = .empty }
            return try AdmittedRequest<Q>(decoding: bytes, of: context, in: .handled)
          }
          defer { withExtendedLifetime(admitted.share) {} }
          let response = try await handler(admitted.request, context)
          bound.execute { call in
            call.initialMetadata = answer.initial
            call.trailers = answer.trailers
            call.reply(response)
          }
        } catch {
          let status = Status(thrown: error, node: context.node)
          bound.execute { call in
            call.initialMetadata = answer.initial
            call.trailers = answer.trailers
            call.fail(status)
          }
        }
      }
      call.cancelled = { _ in task.cancel() }
    }
  }

  /// Adds a server-streaming method, handled by a task on the connection's loop.
  public mutating func serverStreaming<Q: Message, R: Message>(
    _ method: Method<Q, R>,
    async handler: @escaping @Sendable (Q, ResponseWriter<R>, CallContext) async throws -> Void
  ) {
    precondition(method.kind == .serverStreaming, "\(method.path) is not server streaming")
    addTask(method, requestBytesMax: .max) { (requests: RequestStream<Q>, writer: ResponseWriter<R>, context) in
      try await handler(try await requests.only(), writer, context)
    }
  }

  /// Adds a bidirectional method, handled by a task on the connection's loop. A request of more than
  /// `requestBytesMax` ends the call: no budget counts the few that wait for the handler.
  public mutating func bidirectional<Q: Message, R: Message>(
    _ method: Method<Q, R>, requestBytesMax: Int,
    async handler: @escaping @Sendable (RequestStream<Q>, ResponseWriter<R>, CallContext) async throws -> Void
  ) {
    precondition(method.kind == .bidirectional, "\(method.path) is not bidirectional")
    addTask(method, requestBytesMax: requestBytesMax, handler)
  }

  private mutating func addTask<Q: Message, R: Message>(
    _ method: Method<Q, R>, requestBytesMax: Int,
    _ body: @escaping @Sendable (RequestStream<Q>, ResponseWriter<R>, CallContext) async throws -> Void
  ) {
    let takesOne = method.kind == .serverStreaming
    add(method.path) { call in TaskReceiver<Q, R>(call, takesOne: takesOne, requestBytesMax: requestBytesMax, body) }
  }
}

extension RequestStream {
  /// The single request. Throws if there is none.
  fileprivate func only() async throws -> Request {
    var iterator = makeAsyncIterator()
    guard let request = try await iterator.next() else { throw Status.missingRequest }
    return request
  }
}

/// Connects a streaming call to the task that handles it.
private final class TaskReceiver<Request: Message, Response: Message>: CallReceiver {
  private let takesOne: Bool
  private let requestBytesMax: Int
  /// The single request. It waits encoded until the caller has sent all, which is smaller and counts towards the budget.
  private var single: ByteSlice?
  private var share: MemoryBudget.Share?
  private let requests: RequestQueue<Request>
  private let writer: ResponseWriterCore
  private let call: ServerCall
  private var task: CallTasks.Handle?

  init(
    _ call: ServerCall, takesOne: Bool, requestBytesMax: Int,
    _ body: @escaping @Sendable (RequestStream<Request>, ResponseWriter<Response>, CallContext) async throws -> Void
  ) {
    self.call = call
    self.takesOne = takesOne
    self.requestBytesMax = requestBytesMax
    let answer = ResponseMetadata()
    let context = call.context.answering(with: answer)
    let generation = call.generation
    requests = RequestQueue(
      pause: { if call.generation == generation { call.pauseReceiving() } },
      resume: { if call.generation == generation { call.resumeReceiving() } })
    writer = ResponseWriterCore(call, answer)
    let loop = context.loop
    let queue = LoopBound(requests, on: loop)
    let core = LoopBound(writer, on: loop)
    task = call.startTask {
      queue.execute { $0.resume() }
      do {
        try await body(RequestStream(queue), ResponseWriter(core), context)
        core.execute { $0.finish(.ok) }
      } catch {
        let status = Status(thrown: error, node: context.node)
        core.execute { $0.finish(status) }
      }
    }
    // Requests stay encoded until the task has started.
    call.pauseReceiving()
  }

  func messageReceived(_ message: ByteSlice) {
    guard message.count <= requestBytesMax else {
      let words = "a request has \(message.count) bytes; this method takes at most \(requestBytesMax)"
      return abort(.tooLarge(words, node: call.context.node))
    }
    guard takesOne else { return pass(message) }
    guard single != nil else { return single = message }
    abort(.secondRequest)
  }

  func halfClosed() {
    if let message = single.take() {
      do throws(Status) {
        let admitted = try AdmittedRequest<Request>(decoding: message, of: call.context, in: .watched)
        share = admitted.share
        requests.append(admitted.request)
      } catch {
        return abort(error)
      }
    }
    requests.finish()
  }

  private func pass(_ message: ByteSlice) {
    do throws(MessageError) {
      requests.append(try Request(decoding: message))
    } catch {
      abort(Status(malformed: error))
    }
  }

  private func abort(_ status: Status) { call.abort(status, .failed(status)) }

  func writable() { writer.writable() }

  func closed(_ end: CallEnd) {
    if end != .finished { task?.cancel() }
    (task, single, share) = (nil, nil, nil)
    let status = Status(end)
    requests.end(status)
    writer.close(status)
  }
}

extension Status {
  /// The status sent to the caller when a handler throws.
  init(thrown error: any Error, node: String?) {
    switch error {
    case let status as Status: self = status
    case let refusal as Refusal: self.init(refusal, node: node)
    case is CancellationError: self.init(.cancelled, "the handler was cancelled")
    default: self.init(.internal, "the handler failed: \(error)")
    }
  }

  /// The status that a handler receives when its call ends.
  init(_ end: CallEnd) {
    switch end {
    case .finished: self.init(.cancelled, "the call is over")
    case .cancelled: self.init(.cancelled, "the caller gave up")
    case .deadlineExceeded: self.init(.deadlineExceeded, "the caller's deadline passed")
    case .connectionLost(let reason): self.init(.unavailable, "the caller's connection is gone: \(reason)")
    case .failed(let status): self = status
    }
  }
}
