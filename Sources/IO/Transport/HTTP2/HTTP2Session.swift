import CNghttp2
import Model

/// An HTTP/2 connection without its socket, for clients and servers. Input goes through `receive`, output through
/// `fill`.
///
/// Belongs to one loop. Owns and reuses its stream objects; `close` breaks the reference cycles.
final class HTTP2Session {
  /// A stream whose response is complete while the peer is still sending.
  private struct Answered {
    let stream: HTTP2Stream
    let generation: UInt32
    /// When data from the peer first arrived afterwards.
    var since: Instant?
  }

  private static let streamsOfNodesMax = 100_000
  /// How many frames other than DATA a stream can have queued: headers, a window update and a reset.
  private static let framesPerStream = 3

  /// The minimum size for receiving data directly into its message. Below this, copying is cheaper.
  private static let placedBytesMin = 4 << 10

  /// How long a peer may continue to send on a stream after the response.
  private static let lateSendingTime = Duration.seconds(1)

  let role: HTTP2Role
  let smallMessages: SmallMessageMemory
  let flow: InboundFlow
  private(set) var limits: HTTP2Limits
  /// The delegate, which transfers the data; nil after `close`.
  private(set) var delegate: (any HTTP2SessionDelegate)?
  /// The number of open streams.
  private(set) var openStreams = 0
  /// True once a GOAWAY has announced that no new streams are accepted.
  private(set) var isDraining = false
  /// What the peer did wrong, if anything.
  private(set) var failure: String?

  private let nghttp2: OpaquePointer
  private let memory = SessionMemory()
  private var all: [HTTP2Stream] = []
  private var idle: [HTTP2Stream] = []
  /// How many at the bottom of `idle` have not been needed since the last `trim`.
  private var unneededCount = 0
  private var writable: [HTTP2Stream] = []
  private var answered: [Answered] = []
  /// The stream that was looked up last, because most incoming frames belong to the same stream as the previous one.
  /// It is one of `all`.
  private var latest: Unmanaged<HTTP2Stream>?
  private var guardian: AbuseGuard
  /// The stream of the DATA frame being received, and the number of bytes still missing.
  private var incomingData: (id: Int32, left: Int) = (0, 0)
  /// Where the content that nghttp2 has passed on last ends, within the bytes being received.
  private var dataEnd: UnsafeRawPointer?
  /// True if the last byte received was content that nghttp2 has passed on. It skips the content of a stream that it has
  /// reset without a word, and `incomingData` is wrong from then on.
  private var isWithinData = false
  private var now = Instant(0)
  private var isTerminated = false
  /// True from `needsFlush` until the next `fill`.
  private(set) var isFlushDue = false

  // The output buffer being filled.
  private var target: UnsafeMutableRawBufferPointer = .init(start: nil, count: 0)
  private var filled = 0
  /// The owner of that buffer, if it can borrow payloads.
  private let staging: StagingBuffer?

  /// Creates a session. If `staging` is given, `fill` must be called with its memory.
  init(
    role: HTTP2Role, limits: HTTP2Limits, delegate: any HTTP2SessionDelegate,
    smallMessages: SmallMessageMemory = SmallMessageMemory(), staging: StagingBuffer? = nil
  ) {
    self.role = role
    self.smallMessages = smallMessages
    self.staging = staging
    self.limits = limits
    self.delegate = delegate
    guardian = AbuseGuard(limits.abuse)
    nghttp2 = makeSession(role, memory)
    flow = InboundFlow(nghttp2, role: role, limits: limits)
    nghttp2_session_set_user_data(nghttp2, Unmanaged.passUnretained(self).toOpaque())
    submitSettings()
  }

  deinit { nghttp2_session_del(nghttp2) }

  // MARK: Bytes

  /// Processes received bytes. Returns false if the connection must be closed, after a last `fill`.
  func receive(_ bytes: UnsafeRawBufferPointer, at now: Instant) -> Bool {
    guard !isTerminated else { return false }
    self.now = now
    if !answered.isEmpty { stopLateSenders() }
    let base = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self)
    let result = nghttp2_session_mem_recv(nghttp2, base, bytes.count)
    isWithinData = dataEnd.take().map { $0 == bytes.baseAddress?.advanced(by: bytes.count) } ?? false
    if result < 0 {
      let code: HTTP2ErrorCode = result == Int(NGHTTP2_ERR_FLOODED.rawValue) ? .enhanceYourCalm : .protocolError
      terminate(code, String(cString: nghttp2_strerror(Int32(result))))
    }
    // The frames of a stream that the peer has reset stay queued until their turn, but no longer count towards its limit.
    if role == .server,
      nghttp2_session_get_outbound_queue_size(nghttp2) > Self.framesPerStream
        * (limits.streamsMax + SessionSettings.streamsOverMax)
    {
      terminate(.enhanceYourCalm, "too many responses that it does not read")
    }
    return !isTerminated
  }

  /// True if only a part of a DATA frame has arrived.
  var awaitsData: Bool { isWithinData && incomingData.left > 0 }

  /// The size of the incomplete large message to which the latest frame belongs; 0 if there is none.
  var bytesOfLargeMessage: Int { stream(incomingData.id)?.bytesOfLargeMessage ?? 0 }

  /// Where to put the next bytes, if they all belong to the middle of one large message.
  var placeForData: UnsafeMutableRawBufferPointer? {
    guard isWithinData, incomingData.left >= Self.placedBytesMin,
      let place = stream(incomingData.id)?.placeForData(atMost: incomingData.left), place.count >= Self.placedBytesMin
    else { return nil }
    return place
  }

  /// Writes pending output to `buffer`. Returns the number of bytes; 0 if there is nothing more for now.
  func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
    isFlushDue = false
    flow.giveTurns()
    guard nghttp2_session_want_write(nghttp2) != 0 else { return 0 }
    target = buffer
    filled = 0
    let result = nghttp2_session_send(nghttp2)
    if result != 0 { fail(String(cString: nghttp2_strerror(result))) }
    if !writable.isEmpty { tellWritable() }
    return filled
  }

  /// True when nothing more will be read or written, so that the connection can be closed.
  var isFinished: Bool {
    if isTerminated, failure != nil, nghttp2_session_want_write(nghttp2) == 0 { return true }
    return nghttp2_session_want_read(nghttp2) == 0 && nghttp2_session_want_write(nghttp2) == 0
  }

  /// The open streams.
  var openStreamObjects: [HTTP2Stream] { all.filter(\.isOpen) }

  /// The peer's limit on concurrent streams. Any more wait inside the session.
  var remoteStreamsMax: Int {
    Int(nghttp2_session_get_remote_settings(nghttp2, NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS))
  }

  /// Asks the delegate to call `fill` soon.
  func needsFlush() { if !exchange(&isFlushDue, with: true) { delegate?.sessionNeedsFlush() } }

  /// Closes all streams because the connection is gone. Must not be called from a stream's handler.
  func close(_ reason: String) {
    guard delegate != nil else { return }
    isTerminated = true
    delegate = nil
    for stream in all {
      if stream.isOpen {
        openStreams -= 1
        stream.close(role == .client && !stream.isRequestSent ? .unprocessed(reason) : .connectionLost(reason))
      }
      stream.detach()
    }
    all = []
    (idle, unneededCount) = ([], 0)
    latest = nil
    writable = []
    answered = []
    flow.close()
  }

  /// Undoes what a burst has left behind: narrow windows, and the objects of streams that have not been needed since the
  /// last call. Must not be called from a stream's handler.
  func trim() {
    if flow.widenIfCalm() {
      submitSettings()
      needsFlush()
    }
    defer { unneededCount = idle.count }
    guard unneededCount > 0 else { return }
    for stream in idle[..<unneededCount] { stream.detach() }
    idle.removeFirst(unneededCount)
    all.removeAll { $0.session == nil }
    latest = nil
    memory.rest()
  }

  // MARK: The connection

  /// Client: opens a stream. Nil if the connection accepts no more.
  func openStream(_ headers: HeaderBlock, handler: any HTTP2StreamHandler) -> HTTP2Stream? {
    guard delegate != nil, !isTerminated, !isDraining, nghttp2_session_check_request_allowed(nghttp2) != 0 else {
      return nil
    }
    let stream = takeStream()
    let opaque = Unmanaged.passUnretained(stream).toOpaque()
    let id = headers.withNameValues { fields, count in
      var provider = dataProvider(opaque)
      return nghttp2_submit_request(nghttp2, nil, fields, count, &provider, opaque)
    }
    guard id > 0 else {
      idle.append(stream)
      return nil
    }
    stream.begin(id: id)
    stream.handler = handler
    openStreams += 1
    needsFlush()
    return stream
  }

  /// Sends a ping. The delegate's `pingAnswered` is called with the same number.
  func ping(_ opaque: UInt64) {
    withUnsafeBytes(of: opaque.bigEndian) {
      _ = nghttp2_submit_ping(
        nghttp2, UInt8(NGHTTP2_FLAG_NONE.rawValue), $0.baseAddress!.assumingMemoryBound(to: UInt8.self))
    }
    needsFlush()
  }

  /// Server: announces that no new streams will be accepted soon. Those opened in the meantime are still served.
  func announceShutdown() {
    guard role == .server, !isDraining, !isTerminated else { return }
    nghttp2_submit_shutdown_notice(nghttp2)
    needsFlush()
  }

  /// Accepts no new streams. The session is finished when the open ones have ended.
  func refuseNewStreams() {
    guard !isDraining, !isTerminated else { return }
    isDraining = true
    nghttp2_submit_goaway(
      nghttp2, UInt8(NGHTTP2_FLAG_NONE.rawValue), nghttp2_session_get_last_proc_stream_id(nghttp2),
      HTTP2ErrorCode.noError.rawValue, nil, 0)
    needsFlush()
  }

  /// Closes the connection immediately with a GOAWAY. `reason` is for the log.
  func terminate(_ code: HTTP2ErrorCode, _ reason: String) {
    guard !isTerminated else { return }
    fail(reason)
    nghttp2_session_terminate_session(nghttp2, code.rawValue)
    needsFlush()
  }

  private func fail(_ reason: String) {
    isTerminated = true
    if failure == nil { failure = reason }
  }

  /// Raises the limits for a peer that is a node of the cluster. It acts for many callers, and therefore opens and
  /// resets many streams.
  func trustPeer() {
    limits.streamsMax = Self.streamsOfNodesMax
    flow.trustPeer(with: limits)
    submitSettings()
  }

  private func submitSettings() {
    var settings = SessionSettings.entries(for: role, limits, windowBytes: flow.initialBytes)
    nghttp2_submit_settings(nghttp2, UInt8(NGHTTP2_FLAG_NONE.rawValue), &settings, settings.count)
    flow.announceConnectionWindow()
  }

  /// The peer has not been read for so long.
  func readingResumed(after pause: Duration) { guardian.allowResets(ofPause: pause, streamsMax: limits.streamsMax) }

  /// Lets the connection receive its next large request (`ConnectionTurns`).
  func beginTurn() { flow.beginTurn(receiving: stream(incomingData.id)) }

  // MARK: What streams ask for

  func submitAnswer(
    _ stream: HTTP2Stream, _ fields: UnsafeMutablePointer<nghttp2_nv>, _ count: Int, hasBody: Bool
  ) {
    if hasBody {
      var provider = dataProvider(Unmanaged.passUnretained(stream).toOpaque())
      nghttp2_submit_response(nghttp2, stream.id, fields, count, &provider)
    } else {
      nghttp2_submit_response(nghttp2, stream.id, fields, count, nil)
    }
    needsFlush()
  }

  func submitTrailers(_ id: Int32, _ fields: UnsafeMutablePointer<nghttp2_nv>, _ count: Int) {
    nghttp2_submit_trailer(nghttp2, id, fields, count)
  }

  func submitReset(_ id: Int32, _ code: HTTP2ErrorCode) {
    nghttp2_submit_rst_stream(nghttp2, UInt8(NGHTTP2_FLAG_NONE.rawValue), id, code.rawValue)
    needsFlush()
  }

  func resume(_ id: Int32) {
    nghttp2_session_resume_data(nghttp2, id)
    needsFlush()
  }

  func consume(_ id: Int32, _ count: Int) {
    nghttp2_session_consume_stream(nghttp2, id, count)
    needsFlush()
  }

  func largeMessageEnded() { flow.largeMessageEnded(among: all) }

  func becameWritable(_ stream: HTTP2Stream) { writable.append(stream) }

  private func tellWritable() {
    var streams: [HTTP2Stream] = []
    swap(&streams, &writable)
    for stream in streams where stream.isOpen { stream.handler?.writable() }
    streams.removeAll(keepingCapacity: true)
    if writable.isEmpty { writable = streams }
  }

  /// Resets streams on which the peer has continued to send for too long after the response.
  private func stopLateSenders() {
    for index in answered.indices.reversed() {
      if answered[index].since != nil { break }
      answered[index].since = now
    }
    let current = answered.prefix { now - ($0.since ?? now) >= Self.lateSendingTime }
    for late in current where late.stream.generation == late.generation { submitReset(late.stream.id, .noError) }
    answered.removeFirst(current.count)
    if answered.count > limits.streamsMax { answered.removeAll { $0.stream.generation != $0.generation } }
  }

  private func takeStream() -> HTTP2Stream {
    if let stream = idle.popLast() {
      unneededCount = min(unneededCount, idle.count)
      return stream
    }
    let stream = HTTP2Stream(session: self)
    all.append(stream)
    return stream
  }
}

// MARK: - What nghttp2 reports

extension HTTP2Session {
  /// Copies a control frame to the output. Returns false if the buffer is full.
  func write(_ bytes: UnsafeRawBufferPointer) -> Bool {
    guard target.count - filled >= bytes.count else { return false }
    let copy = UnsafeMutableRawBufferPointer(rebasing: target[filled..<(filled + bytes.count)])
    copy.copyMemory(from: bytes)
    if role == .server { SessionSettings.correct(copy, streamsMax: limits.streamsMax) }
    filled += bytes.count
    return true
  }

  /// Writes a DATA frame directly from the stream's queue.
  func writeData(_ header: UnsafePointer<UInt8>, _ count: Int, of stream: HTTP2Stream) -> Int32 {
    guard target.count - filled >= 9 + count, let base = target.baseAddress else {
      return NGHTTP2_ERR_WOULDBLOCK.rawValue
    }
    (base + filled).copyMemory(from: header, byteCount: 9)
    guard stream.moveData(count, to: base + filled + 9, in: staging) else {
      staging?.giveBack(from: filled)
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
    }
    filled += 9 + count
    return 0
  }

  /// The maximum size of the next DATA frame, given the flow-control windows, the peer's limit and the room in the
  /// buffer.
  func dataFrameBytes(_ sessionWindow: Int32, _ streamWindow: Int32, _ peerMax: UInt32) -> Int {
    let allowed = min(min(Int(sessionWindow), Int(streamWindow)), min(Int(peerMax), limits.dataFrameBytesMax))
    let room = target.count - filled - 9
    // A frame that does not fit any more is kept for the next buffer, which may be a small one.
    return max(1, min(allowed, max(room, 4096)))
  }

  /// Server: a request has started.
  func requestBegan(_ id: Int32) {
    let stream = takeStream()
    stream.begin(id: id)
    stream.beganAt = now
    openStreams += 1
    nghttp2_session_set_stream_user_data(nghttp2, id, Unmanaged.passUnretained(stream).toOpaque())
  }

  func fieldReceived(_ id: Int32, _ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Int32 {
    let bytesMax = limits.headerListBytesMax
    if withStream(id, { $0?.fieldReceived(name, value, listBytesMax: bytesMax) ?? true }) { return 0 }
    terminate(.enhanceYourCalm, "a header list of more than \(limits.headerListBytesMax * 16) bytes")
    return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE.rawValue
  }

  func frameBegan(_ header: nghttp2_frame_hd) {
    let isData = UInt32(header.type) == NGHTTP2_DATA.rawValue
    let isPadded = header.flags & UInt8(NGHTTP2_FLAG_PADDED.rawValue) != 0
    incomingData = isData && !isPadded ? (header.stream_id, header.length) : (0, 0)
    if isData { flow.dataFrameBegan(header) }
  }

  func dataReceived(_ stream: HTTP2Stream?, _ bytes: UnsafeRawBufferPointer) {
    incomingData.left -= bytes.count
    dataEnd = bytes.baseAddress?.advanced(by: bytes.count)
    flow.creditConnection(bytes.count)
    guard let stream else { return }
    let isFirst = stream.receivedBytes == 0
    stream.dataReceived(bytes)
    if isFirst, StreamTurns.needsTurn(stream), flow.narrowIfCrowded(all) { submitSettings() }
    flow.dataReceived(on: stream)
  }

  func frameReceived(_ frame: UnsafePointer<nghttp2_frame>, _ stream: HTTP2Stream?) {
    let header = frame.pointee.hd
    let isEnd = header.flags & UInt8(NGHTTP2_FLAG_END_STREAM.rawValue) != 0
    switch UInt32(header.type) {
    case NGHTTP2_DATA.rawValue:
      if isEnd { stream?.endReceived() } else if header.length == 0 { count(.empty, "empty DATA frames") }
    case NGHTTP2_HEADERS.rawValue:
      if let stream { headersReceived(frame, stream, isEnd) }
    case NGHTTP2_RST_STREAM.rawValue:
      // A peer that has waited for a response gains nothing over ordinary calls. It is how a live stream is ended.
      guard let stream, !stream.isAnswerSent, !stream.hasSentData, now - stream.beganAt < AbuseGuard.fairWait else {
        return
      }
      count(.reset, "resets of streams")
    case NGHTTP2_PING.rawValue: pingReceived(frame)
    case NGHTTP2_SETTINGS.rawValue:
      guard header.flags & UInt8(NGHTTP2_FLAG_ACK.rawValue) == 0 else {
        return flow.settingsAcknowledged(openStreamObjects)
      }
      count(.settings, "SETTINGS frames")
      delegate?.settingsReceived()
    case NGHTTP2_PRIORITY.rawValue: count(.empty, "PRIORITY frames")
    case NGHTTP2_GOAWAY.rawValue: goAwayReceived(frame)
    default: break
    }
  }

  /// An invalid frame that nghttp2 answers with RST_STREAM costs as much as a reset.
  func invalidFrameReceived() { count(.reset, "invalid frames") }

  /// Client: the request has been sent. Server: the response is complete. If the peer is still sending, it may continue
  /// for a while, because some clients treat a reset that arrives with the response as a failure.
  func frameSent(_ frame: UnsafePointer<nghttp2_frame>) {
    let header = frame.pointee.hd
    switch role {
    case .client:
      if UInt32(header.type) == NGHTTP2_HEADERS.rawValue { withStream(header.stream_id) { $0?.isRequestSent = true } }
    case .server:
      if [NGHTTP2_HEADERS.rawValue, NGHTTP2_DATA.rawValue].contains(UInt32(header.type)) { guardian.refill(.ping) }
      // nghttp2 reports no invalid frame if it is the `content-length` that is violated.
      if UInt32(header.type) == NGHTTP2_RST_STREAM.rawValue,
        frame.pointee.rst_stream.error_code == HTTP2ErrorCode.protocolError.rawValue
      {
        count(.reset, "invalid requests")
      }
      let isEnd = header.flags & UInt8(NGHTTP2_FLAG_END_STREAM.rawValue) != 0
      if isEnd { withStream(header.stream_id) { answerSent(on: $0) } }
    }
  }

  private func answerSent(on stream: HTTP2Stream?) {
    guard let stream, !stream.isRemoteEnded else { return }
    stream.isAnswerSent = true
    answered.append(Answered(stream: stream, generation: stream.generation))
  }

  /// Server: a response that cannot be sent, because its headers are too large, must not leave the caller waiting.
  func frameNotSent(_ frame: UnsafePointer<nghttp2_frame>) {
    let header = frame.pointee.hd
    if role == .server, UInt32(header.type) == NGHTTP2_HEADERS.rawValue {
      submitReset(header.stream_id, .internalError)
    }
  }

  func streamClosed(_ stream: HTTP2Stream?, _ code: UInt32) {
    guard let stream, stream.isOpen else { return }
    openStreams -= 1
    flow.streamClosed(stream)
    stream.close(streamEnd(stream, code))
    idle.append(stream)
    if role == .client { delegate?.streamEnded() }
  }

  private func streamEnd(_ stream: HTTP2Stream, _ code: UInt32) -> StreamEnd {
    if code == HTTP2ErrorCode.noError.rawValue { return .finished }
    guard role == .client else { return stream.isAnswerSent ? .finished : .reset(code: code) }
    if code == HTTP2ErrorCode.refusedStream.rawValue { return .unprocessed("the peer refused the stream") }
    return stream.isRequestSent ? .reset(code: code) : .unprocessed("the request was not sent")
  }

  private func stream(_ id: Int32) -> HTTP2Stream? { withStream(id) { $0 } }

  /// Lends a stream without retaining it. Only `close` and `trim` let go of streams, and no handler may call those.
  @inline(__always)
  func withStream<R>(_ id: Int32, _ body: (HTTP2Stream?) -> R) -> R {
    guard let stream = unretainedStream(id) else { return body(nil) }
    return stream._withUnsafeGuaranteedRef { body($0) }
  }

  private func unretainedStream(_ id: Int32) -> Unmanaged<HTTP2Stream>? {
    if id != 0, latest?._withUnsafeGuaranteedRef({ $0.id }) == id { return latest }
    guard let opaque = nghttp2_session_get_stream_user_data(nghttp2, id) else { return nil }
    latest = .fromOpaque(opaque)
    return latest
  }

  private func headersReceived(_ frame: UnsafePointer<nghttp2_frame>, _ stream: HTTP2Stream, _ isEnd: Bool) {
    switch role {
    case .client:
      stream.answerHeadersReceived()
    case .server:
      if frame.pointee.headers.cat == NGHTTP2_HCAT_REQUEST {
        requestReceived(stream)
      } else {
        count(.empty, "trailers")
      }
    }
    if isEnd { stream.endReceived() }
  }

  private func requestReceived(_ stream: HTTP2Stream) {
    // nghttp2 passes on new streams until the last GOAWAY has been sent, which calls them unprocessed.
    guard stream.admitHeaders(), openStreams <= limits.streamsMax, !isDraining else { return stream.refuse() }
    delegate?.requestReceived(stream, headers: stream.incoming)
  }

  private func pingReceived(_ frame: UnsafePointer<nghttp2_frame>) {
    guard frame.pointee.hd.flags & UInt8(NGHTTP2_FLAG_ACK.rawValue) != 0 else { return count(.ping, "PING frames") }
    // Not by `withUnsafeBytes`: Swift 6.3's optimizer drops the copy that it would read from.
    delegate?.pingAnswered(UInt64(bigEndian: unsafeBitCast(frame.pointee.ping.opaque_data, to: UInt64.self)))
  }

  private func goAwayReceived(_ frame: UnsafePointer<nghttp2_frame>) {
    let goAway = frame.pointee.goaway
    let text = UnsafeBufferPointer(start: goAway.opaque_data, count: min(goAway.opaque_data_len, 256))
    delegate?.goAwayReceived(
      lastStreamID: goAway.last_stream_id, debugText: String(decoding: text, as: UTF8.self))
  }

  private func count(_ kind: AbuseGuard.Kind, _ what: String) {
    guard flow.isPeerClient, !guardian.allows(kind, at: now) else { return }
    terminate(.enhanceYourCalm, "too many \(what)")
  }
}
