import Bytes
import CNghttp2
import Model

/// An HTTP/2 stream, which carries one call. Belongs to the connection's loop.
///
/// Objects are reused for later streams. Code that keeps one beyond `streamClosed` must compare `generation` before
/// using it.
final class HTTP2Stream {
  /// How this side ends the stream.
  private enum Ending {
    case open
    case plain
    case trailers(HeaderBlock)
    case okTrailers
    case reset
  }

  /// How many bytes a peer may send after the response before it is told to stop.
  private static let discardedBytesMax = 64 << 10

  /// Larger header lists of requests count towards the budget. A few bytes can repeat earlier fields.
  private static let freeHeaderBytesMax = 2 << 10

  /// The session; nil once the connection is gone.
  private(set) var session: HTTP2Session?
  /// The stream's ID on the connection.
  private(set) var id: Int32 = 0
  /// Incremented whenever a stream begins or ends.
  private(set) var generation: UInt32 = 0
  /// Server: when the request began.
  var beganAt = Instant(0)
  /// Receives the stream's events. On a server, it is kept and reused for the object's next stream.
  var handler: (any HTTP2StreamHandler)?

  // Receiving.
  private(set) var incoming = HeaderBlock()
  private var hasFinalHeaders = false
  private var chargedHeaderBytes = 0
  /// Server: the size of the request's trailers, which are not kept; nil until its headers are complete.
  private var trailerBytes: Int?
  private var assembler: MessageAssembler
  private var isDiscarding = false
  private var discarded = 0
  private var waiting = WaitingMessages()
  private var isDelivering = false
  /// True if the peer has ended its side.
  private(set) var isRemoteEnded = false
  private var endIsTold = false
  private var uncredited = 0
  /// The size of all DATA frames' content so far.
  private(set) var receivedBytes = 0
  private var hasReceivedMessage = false
  /// True once the stream has outgrown the narrow window of `StreamTurns`.
  var wantsWideWindow = false
  /// True while receiving is paused.
  private(set) var isPaused = false
  /// True while the handler is not done with the last message. Not even the end is delivered then.
  private var isHeld = false
  /// False if the process's budget for received messages neither limits nor counts those of this stream.
  var usesMemoryBudget = true
  private var isWanted: Bool { !isPaused && !isHeld }

  // Sending.
  private var outbound = OutboundQueue()
  private var ending = Ending.open
  /// True if headers have been sent or queued.
  private(set) var hasSentHeaders = false
  /// Client: true once the request's headers have been sent.
  var isRequestSent = false
  private var isDeferred = false
  private var wasFull = false
  /// True if data has been queued or sent since the last `resetIfStuckOnRemovedFile`.
  private var hasMoved = false
  /// True once a part of a message has been sent.
  private(set) var hasSentData = false
  /// Server: true once the last frame of the response has been sent. The peer may go on sending for a while.
  var isAnswerSent = false

  init(session: HTTP2Session) {
    self.session = session
    assembler = MessageAssembler(session.smallMessages)
  }

  /// True from the stream's first header to its end.
  var isOpen: Bool { id != 0 }
  /// The number of bytes waiting to be sent.
  var queuedBytes: Int { outbound.count }
  /// How many of them count towards the memory for queued messages.
  var chargedBytes: Int { outbound.chargedBytes }
  /// How much of the first message is still expected; 0 until its size is known.
  var missingBytesOfFirstMessage: Int { hasReceivedMessage || isDiscarding ? 0 : assembler.missingBytes }
  var bytesOfLargeMessage: Int { assembler.bytesOfLargeMessage }
  var arrivedBytesOfMessage: Int { assembler.arrivedBytes }
  /// False while too much is queued. After it has been false, the handler's `writable` is called once that changes.
  var isWritable: Bool {
    if case .reset = ending { return false }
    let isFull =
      outbound.count >= (session?.limits.writableMarkBytes ?? 0)
      || (outbound.chargedBytes > 0 && session?.role == .server && !MemoryBudget.queued.hasRoom(for: 0))
    if isFull { wasFull = true }
    return !isFull
  }
  /// The maximum size of a header list.
  var headerListBytesMax: Int { session?.limits.headerListBytesMax ?? 0 }
  /// The maximum size of a received message.
  var messageBytesMax: Int { session?.limits.messageBytesMax ?? 0 }

  // MARK: Sending

  /// Server: sends the response's headers. With `endOfStream`, nothing follows.
  func send(headers: HeaderBlock, endOfStream: Bool = false) {
    headers.withNameValues { submitAnswer($0, $1, hasBody: !endOfStream) }
  }

  /// Server: sends constant headers.
  func send(headers: StaticHeaders) {
    submitAnswer(headers.base, headers.count, hasBody: true)
  }

  /// Queues a gRPC message. A server must have sent its headers first.
  func send(message head: ByteSlice, payload: Payload, isCompressed: Bool) {
    guard isOpen, case .open = ending else { return }
    outbound.append(message: head, payload, isCompressed: isCompressed)
    queued()
  }

  /// Queues raw bytes without gRPC framing.
  func send(raw bytes: ByteSlice) {
    guard isOpen, case .open = ending else { return }
    outbound.append(raw: bytes)
    queued()
  }

  /// Ends this side once all queued data has been sent.
  func finish() { end(.plain) }

  /// Server: ends this side with trailers once all queued data has been sent.
  func finish(trailers: consuming HeaderBlock) { end(.trailers(trailers)) }

  /// Server: ends this side with `grpc-status: 0`.
  func finishOK() { end(.okTrailers) }

  /// Resets the stream in both directions. Discards queued data.
  func reset(_ code: HTTP2ErrorCode) {
    guard isOpen, let session else { return }
    outbound.removeAll()
    // A frame that has been announced goes before the reset, and must not be filled with another message.
    if case .open = ending { ending = .reset }
    isDiscarding = true
    session.submitReset(id, code)
  }

  /// Resets the stream if it has sent nothing since the last call, and its queue keeps a removed file on its disk.
  func resetIfStuckOnRemovedFile() {
    if !exchange(&hasMoved, with: false), outbound.holdsRemovedFile { reset(.internalError) }
  }

  private func submitAnswer(_ fields: UnsafeMutablePointer<nghttp2_nv>, _ count: Int, hasBody: Bool) {
    guard isOpen, let session, !hasSentHeaders else { return }
    hasSentHeaders = true
    if !hasBody { ending = .plain }
    session.submitAnswer(self, fields, count, hasBody: hasBody)
  }

  private func queued() {
    hasMoved = true
    if !isWritable { wasFull = true }
    resume()
  }

  private func end(_ ending: consuming Ending) {
    guard isOpen, case .open = self.ending else { return }
    self.ending = ending
    resume()
  }

  private func resume() {
    if exchange(&isDeferred, with: false) {
      session?.resume(id)
    } else if session?.isFlushDue == false {
      // Asking first saves retaining the session.
      session?.needsFlush()
    }
  }

  // MARK: Called by the session while it sends

  /// The size and flags of the next DATA frame, or `NGHTTP2_ERR_DEFERRED`.
  func nextData(atMost limit: Int, flags: UnsafeMutablePointer<UInt32>) -> Int {
    let count = min(limit, outbound.count)
    flags.pointee = UInt32(NGHTTP2_DATA_FLAG_NO_COPY.rawValue)
    guard count == outbound.count else { return count }
    switch ending {
    case .open, .reset:
      guard count == 0 else { return count }
      isDeferred = true
      return Int(NGHTTP2_ERR_DEFERRED.rawValue)
    case .plain:
      flags.pointee |= UInt32(NGHTTP2_DATA_FLAG_EOF.rawValue)
    case .trailers(let block):
      flags.pointee |= UInt32(NGHTTP2_DATA_FLAG_EOF.rawValue | NGHTTP2_DATA_FLAG_NO_END_STREAM.rawValue)
      block.withNameValues { session?.submitTrailers(id, $0, $1) }
    case .okTrailers:
      flags.pointee |= UInt32(NGHTTP2_DATA_FLAG_EOF.rawValue | NGHTTP2_DATA_FLAG_NO_END_STREAM.rawValue)
      session?.submitTrailers(id, StaticHeaders.okTrailers.base, StaticHeaders.okTrailers.count)
    }
    return count
  }

  /// Moves the data announced by `nextData` to the output. Returns false if it could not be read.
  func moveData(_ count: Int, to target: UnsafeMutableRawPointer, in staging: StagingBuffer?) -> Bool {
    guard outbound.count >= count, outbound.move(count, to: target, in: staging) else { return false }
    (hasSentData, hasMoved) = (true, true)
    if wasFull, isWritable {
      wasFull = false
      session?.becameWritable(self)
    }
    return true
  }

  // MARK: Receiving

  /// Pauses receiving until `resumeReceiving`. Flow control then makes the peer pause too.
  func pauseReceiving() { isPaused = true }

  /// Resumes receiving, starting with the messages held back.
  func resumeReceiving() {
    guard isPaused else { return }
    isPaused = false
    deliverWaiting()
  }

  /// Delivers nothing more until `release`, whether receiving is paused or not.
  func hold() { isHeld = true }

  /// Delivers what has come since `hold`.
  func release() {
    isHeld = false
    deliverWaiting()
  }

  /// Discards everything else that the peer sends on this stream.
  func discardIncoming() {
    isDiscarding = true
    dropIncompleteMessage()
    waiting.removeAll()
    credit()
  }

  // MARK: Called by the session while it receives

  func begin(id: Int32) {
    self.id = id
    generation &+= 1
    forgetHeaders()
    (hasFinalHeaders, trailerBytes) = (false, nil)
    assembler.reset()
    isDiscarding = false
    discarded = 0
    hasSentData = false
    isAnswerSent = false
    isDelivering = false
    isRemoteEnded = false
    endIsTold = false
    (isPaused, isHeld, usesMemoryBudget) = (false, false, true)
    (uncredited, receivedBytes) = (0, 0)
    (hasReceivedMessage, wantsWideWindow) = (false, false)
    outbound.removeAll()
    ending = .open
    hasSentHeaders = false
    isRequestSent = false
    isDeferred = false
    wasFull = false
  }

  /// Adds a field to the header block being received. Returns false to give up the stream.
  func fieldReceived(_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, listBytesMax: Int) -> Bool {
    if let before = trailerBytes {
      trailerBytes = before + name.count + value.count + 32
      return before <= listBytesMax * 16
    }
    return Unmanaged.passUnretained(incoming)._withUnsafeGuaranteedRef { block in
      if block.listBytes + name.count + value.count + 32 > listBytesMax {
        block.countOnly(nameCount: name.count, valueCount: value.count)
        return block.listBytes <= listBytesMax * 16
      }
      block.append(name, value)
      return true
    }
  }

  /// Server: the headers are complete. Large ones count towards the budget until the stream ends. Returns false if there
  /// is no room.
  func admitHeaders() -> Bool {
    trailerBytes = 0
    guard incoming.listBytes > Self.freeHeaderBytesMax else { return true }
    let bytes = min(incoming.listBytes, headerListBytesMax)
    guard MemoryBudget.received.hasRoom(for: bytes) else { return false }
    chargedHeaderBytes = bytes
    MemoryBudget.received.add(bytes)
    return true
  }

  /// Server: refuses the request, whose headers are complete.
  func refuse() {
    handler = nil
    dropLargeHeaders()
    reset(.refusedStream)
  }

  private func dropLargeHeaders() {
    guard incoming.listBytes > Self.freeHeaderBytesMax else { return }
    incoming = HeaderBlock()
    MemoryBudget.received.add(-exchange(&chargedHeaderBytes, with: 0))
  }

  /// Client: a header block is complete, with interim headers, final headers or trailers.
  func answerHeadersReceived() {
    if hasFinalHeaders {
      handler?.trailersReceived(incoming)
    } else if incoming.value(":status")?.first != UInt8(ascii: "1") {
      hasFinalHeaders = true
      handler?.headersReceived(incoming)
    }
    forgetHeaders()
  }

  private func forgetHeaders() {
    if isKnownUniquelyReferenced(&incoming) { incoming.removeAll() } else { incoming = HeaderBlock() }
  }

  /// Where to put the next bytes, at most `limit`; nil if no message is being received or it is being discarded.
  func placeForData(atMost limit: Int) -> UnsafeMutableRawBufferPointer? {
    isDiscarding ? nil : assembler.room(atMost: limit)
  }

  /// Takes the memory for a message that has waited for its turn, unless its connection still has to.
  func takeMessageMemory() { if session?.flow.needsTurn != true { assembler.takeMemory() } }

  func dataReceived(_ bytes: UnsafeRawBufferPointer) {
    uncredited += bytes.count
    receivedBytes += bytes.count
    var rest = bytes
    let messageBytesMax = session?.limits.messageBytesMax ?? 0
    while !isDiscarding {
      switch assembler.take(&rest, messageBytesMax: messageBytesMax, memory: memoryRule, for: handler) {
      case .needsMore:
        return credit()
      case .message(let message, let isCompressed):
        hasReceivedMessage = true
        if message.count >= MessageMemory.pooledBytesMin { session?.largeMessageEnded() }
        deliver(message, isCompressed)
        if rest.isEmpty { return credit() }
      case .refused(let refusal):
        discardIncoming()
        handler?.messageRefused(refusal)
      }
    }
    discarded += rest.count
    if isAnswerSent, discarded > Self.discardedBytesMax { session?.submitReset(id, .noError) }
    credit()
  }

  func endReceived() {
    guard !isRemoteEnded else { return }
    isRemoteEnded = true
    guard !isDiscarding else { return }
    if !assembler.isAtBoundary {
      isDiscarding = true
      handler?.messageRefused(.malformed("the stream ended inside a message"))
    } else if waiting.isEmpty, !isHeld {
      tellEnd()
    }
    // Once its response is complete, a server needs nothing more from the client.
    if session?.role == .client, case .open = ending { reset(.noError) }
  }

  func close(_ end: StreamEnd) {
    if end == .finished, session?.role == .client, !waiting.isEmpty { deliverAllWaiting() }
    id = 0
    generation &+= 1
    outbound.removeAll()
    dropIncompleteMessage()
    waiting.removeAll()
    dropLargeHeaders()
    let handler = session?.role == .client ? self.handler.take() : self.handler
    handler?.streamClosed(end)
  }

  /// Gives up the object for good. It and its handler refer to each other.
  func detach() { (session, handler) = (nil, nil) }

  private func dropIncompleteMessage() {
    let isLarge = bytesOfLargeMessage > 0
    assembler.reset()
    if isLarge { session?.largeMessageEnded() }
  }

  private var memoryRule: MessageAssembler.MemoryRule {
    guard let session, usesMemoryBudget, session.limits.usesMemoryBudget else { return .uncounted }
    return session.flow.takesTurns && !hasReceivedMessage || session.flow.needsTurn ? .countedInTurn : .counted
  }

  private func deliver(_ message: ByteSlice, _ isCompressed: Bool) {
    guard !isWanted || isDelivering || !waiting.isEmpty else {
      handler?.messageReceived(message, isCompressed: isCompressed)
      return
    }
    guard session?.role == .client || !usesMemoryBudget || MemoryBudget.received.hasRoom(for: 0) else {
      discardIncoming()
      handler?.messageRefused(.overBudget(announced: message.count))
      return
    }
    waiting.append(message, isCompressed: isCompressed)
  }

  private func tellEnd() {
    guard !endIsTold else { return }
    endIsTold = true
    handler?.endReceived()
  }

  private func deliverWaiting() {
    guard !isDelivering else { return }
    isDelivering = true
    let current = generation
    while isWanted, !isDiscarding, let next = waiting.popFirst() {
      handler?.messageReceived(next.message, isCompressed: next.isCompressed)
      if generation != current { return }
    }
    isDelivering = false
    guard !isDiscarding else { return }
    if waiting.isEmpty, isRemoteEnded, isWanted { tellEnd() }
    if generation == current { credit() }
  }

  /// Delivers the messages held back, because the stream is over and nobody could ask for them later.
  private func deliverAllWaiting() {
    while let next = waiting.popFirst() { handler?.messageReceived(next.message, isCompressed: next.isCompressed) }
    if isRemoteEnded { tellEnd() }
  }

  /// Returns flow-control credit for processed data, in steps large enough to be worth a frame.
  private func credit() {
    guard let session, isOpen, uncredited > 0 else { return }
    guard isDiscarding || (isWanted && waiting.isEmpty) else { return }
    guard uncredited >= session.limits.streamWindowBytes / 4 else { return }
    session.consume(id, uncredited)
    uncredited = 0
  }
}
