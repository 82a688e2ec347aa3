import COpenSSL
import Runtime

/// The socket operations that a connection needs, as a protocol for testing.
protocol ByteLink: AnyObject {
  func startReading()
  func stopReading()
  func tryWrite(_ bytes: UnsafeRawBufferPointer) -> WriteResult
  func write(owned base: UnsafeMutableRawPointer, range: Range<Int>, done: @escaping (Bool) -> Void)
  func close()
}

extension TCPSocket: ByteLink {}

/// Produces and consumes a connection's plaintext. Called on the connection's loop.
protocol TLSConnectionDelegate: AnyObject {
  /// The handshake is complete. Without TLS, this is called immediately.
  func connectionSecured()
  /// The most to read from the socket at once.
  var readBytesMax: Int { get }
  /// Where to put the next bytes, if that is already known; nil to use the loop's buffer.
  var placeForPlaintext: UnsafeMutableRawBufferPointer? { get }
  /// Processes received bytes. Returns false if no more are wanted.
  func plaintextReceived(_ bytes: UnsafeRawBufferPointer) -> Bool
  /// Writes pending output to `buffer`. Returns the number of bytes.
  func fillPlaintext(_ buffer: UnsafeMutableRawBufferPointer) -> Int
  /// True if there is nothing more to send or receive, so that the connection can be closed.
  var isFinished: Bool { get }
  /// Frees memory that has not been needed since the last call.
  func trim()
  /// The connection has closed for this reason. This is the last call.
  func connectionClosed(_ reason: String)
}

/// A TLS connection over a socket, or an unencrypted one if created without a session. Belongs to the socket's loop.
///
/// Encrypts into the loop's shared buffer, which is passed to the socket in one write. If the socket does not accept
/// all of it, the connection keeps the buffer until the rest has been sent, and the loop uses another one.
final class TLSConnection: TCPSocketDelegate {
  /// The phases from the handshake until the socket is closed.
  private enum Phase {
    case handshake
    case open
    /// All output has been sent. Input is ignored, but the socket stays open so that the peer can read the last bytes.
    case lingering
    case closed
  }

  /// When the connection was last used, in terms of calls of `trim`.
  private enum Use { case sinceTrim, beforeTrim, trimmed }

  /// How long the peer has to read the last bytes.
  private static let lingerTime = Duration.seconds(1)
  /// The maximum number of bytes waiting for a write in progress. These are only alerts and answers to KeyUpdate, never
  /// data.
  private static let lateBytesMax = 64 << 10

  /// The maximum number of full buffers to send before other connections of the loop get their turn.
  private static let buffersAtOnce = 4

  let tls: TLSSession?
  private let buffers: LoopBuffers
  private let link: any ByteLink
  private let bio: UnsafeMutablePointer<LoopBIO>
  private var delegate: (any TLSConnectionDelegate)?
  private var phase = Phase.handshake
  private var reason: String?
  private var isMarked = false
  /// True if the connection has used its share of this tick. What it sends can cause more, and mark it again.
  var isPostponed = false
  private var isWriting = false
  private var hasReceived = false
  /// True if the peer has closed the connection without a word, to see whether the port is open.
  var wasProbe: Bool { !hasReceived && hasPeerEnded }
  private var hasPeerEnded = false
  private var use = Use.trimmed
  private var late: [UInt8] = []
  private var lingerTimer: LoopTimer?

  /// Creates a connection over `link`. It must be set as the socket's delegate.
  init(
    link: any ByteLink, tls: TLSSession?, buffers: LoopBuffers, delegate: any TLSConnectionDelegate
  ) throws(TLSError) {
    self.link = link
    self.tls = tls
    self.buffers = buffers
    self.delegate = delegate
    bio = .allocate(capacity: 1)
    bio.initialize(to: LoopBIO(buffers: buffers))
    guard let tls else { return }
    guard let made = LoopBIO.make(bio) else { throw TLSError("OpenSSL cannot create a BIO: out of memory") }
    SSL_set_bio(tls.ssl, made, made)
  }

  deinit { bio.deallocate() }

  /// Starts reading and, on a client, the handshake.
  func start() {
    link.startReading()
    if tls == nil { secured() } else { shakeHands() }
  }

  /// Reads nothing more from the socket until `startReading`. What has been read is still delivered.
  func stopReading() { link.stopReading() }

  func startReading() { link.startReading() }

  /// Schedules a flush at the end of this tick.
  func setNeedsFlush() {
    guard !isMarked else { return }
    isMarked = true
    buffers.mark(self)
    if use == .trimmed, phase != .closed { buffers.trimLater(self) }
    use = .sinceTrim
  }

  /// Frees memory that has not been needed since the last call.
  func trim() {
    delegate?.trim()
    guard use == .beforeTrim else { return use = .beforeTrim }
    use = .trimmed
    buffers.forget(self)
    if phase == .open { tls?.freeBuffers() }
  }

  /// Closes the connection immediately. The delegate is notified later.
  func close(_ reason: String) {
    guard phase != .closed else { return }
    phase = .closed
    if self.reason == nil { self.reason = reason }
    buffers.wireCount = 0
    lingerTimer?.cancel()
    link.close()
  }

  // MARK: From the socket

  var readBytesMax: Int { delegate?.readBytesMax ?? .max }

  func received(_ bytes: UnsafeMutableRawBufferPointer) {
    hasReceived = true
    guard let tls else { return receivedInTheClear(bytes) }
    guard phase == .handshake || phase == .open else { return }
    bio.pointee.input = UnsafeRawPointer(bytes.baseAddress)
    bio.pointee.inputCount = bytes.count
    TLSErrorQueue.clear()
    if phase == .handshake { shakeHands() }
    if phase == .open { decrypt(tls) }
    bio.pointee.input = nil
    bio.pointee.inputCount = 0
    // Alerts and answers to KeyUpdate must leave the shared buffer before another connection uses it.
    if phase == .open { flushWire() }
  }

  func readEnded() {
    hasPeerEnded = true
    close("the peer closed the connection")
  }

  func closed(_ error: RuntimeError?) {
    if error != nil { hasPeerEnded = true }
    phase = .closed
    lingerTimer?.cancel()
    buffers.forget(self)
    let delegate = self.delegate
    self.delegate = nil
    delegate?.connectionClosed(reason ?? error?.description ?? "the connection was closed")
  }

  private func receivedInTheClear(_ bytes: UnsafeMutableRawBufferPointer) {
    guard phase == .open, let delegate else { return }
    if !delegate.plaintextReceived(UnsafeRawBufferPointer(bytes)) { pumpAndEnd() } else { setNeedsFlush() }
  }

  // MARK: Reading

  private func shakeHands() {
    guard let tls else { return }
    let result = SSL_do_handshake(tls.ssl)
    if result == 1 {
      flushWire()
      if phase == .handshake { secured() }
    } else if SSL_get_error(tls.ssl, result) == SSL_ERROR_WANT_READ {
      flushWire()
    } else {
      fail(tls)
    }
  }

  private func secured() {
    phase = .open
    delegate?.connectionSecured()
    setNeedsFlush()
  }

  private func decrypt(_ tls: TLSSession) {
    while phase == .open, let delegate {
      guard bio.pointee.inputCount > 0 || SSL_pending(tls.ssl) > 0 else { return setNeedsFlush() }
      let (bytes, outcome) = read(from: tls, into: delegate.placeForPlaintext)
      if !bytes.isEmpty, !delegate.plaintextReceived(bytes) { return pumpAndEnd() }
      switch outcome {
      case SSL_ERROR_NONE: pauseBetweenMessages()
      case SSL_ERROR_WANT_READ: return setNeedsFlush()
      case SSL_ERROR_ZERO_RETURN: return close("the peer closed the connection")
      default: return fail(tls)
      }
    }
  }

  /// Lets the loop pass on what many small messages have caused, while more of them are waiting.
  private func pauseBetweenMessages() {
    // The loop's buffer for the socket must be empty when other connections use it.
    guard bio.pointee.inputCount > 0, buffers.wireCount == 0, delegate?.placeForPlaintext == nil else { return }
    setNeedsFlush()
    if buffers.loop.endTickIfLong() { TLSErrorQueue.clear() }
  }

  /// Decrypts as many records as fit into `place`. Without one, decrypts a single record, which may tell where the next
  /// ones belong. Returns the bytes and OpenSSL's reason for stopping.
  private func read(
    from tls: TLSSession, into place: UnsafeMutableRawBufferPointer?
  ) -> (bytes: UnsafeRawBufferPointer, outcome: Int32) {
    let target = place ?? buffers.plaintext
    var (count, outcome) = (0, SSL_ERROR_NONE)
    repeat {
      let result = SSL_read(tls.ssl, target.baseAddress! + count, Int32(target.count - count))
      if result > 0 { count += Int(result) } else { outcome = SSL_get_error(tls.ssl, result) }
    } while outcome == SSL_ERROR_NONE && place != nil && count < target.count
    return (UnsafeRawBufferPointer(start: target.baseAddress, count: count), outcome)
  }

  /// Sends OpenSSL's alert and closes the connection after a TLS failure.
  private func fail(_ tls: TLSSession) {
    reason = "TLS: \(tls.takeFailure())"
    linger()
  }

  // MARK: Writing

  /// Sends all pending output. Called once per tick for every marked connection.
  func pump() {
    guard !isPostponed else { return }
    isMarked = false
    guard phase == .open, !isWriting, let delegate else { return }
    TLSErrorQueue.clear()
    for _ in 0..<Self.buffersAtOnce {
      let isSent = tls == nil ? fillInTheClear(delegate) : fillAndEncrypt(delegate)
      guard let isSent else {
        if delegate.isFinished { end() }
        return
      }
      guard isSent, phase == .open else { return }
    }
    (isMarked, isPostponed) = (true, true)
    buffers.postpone(self)
  }

  /// Returns nil if there is nothing to send, and false if the socket is full or broken.
  private func fillInTheClear(_ delegate: any TLSConnectionDelegate) -> Bool? {
    let target = UnsafeMutableRawBufferPointer(start: buffers.wire, count: buffers.fillBytes)
    let count = delegate.fillPlaintext(target)
    guard count > 0 else { return nil }
    buffers.wireCount = count
    return flushWire()
  }

  private func fillAndEncrypt(_ delegate: any TLSConnectionDelegate) -> Bool? {
    let count = delegate.fillPlaintext(.init(rebasing: buffers.staging.memory[..<buffers.fillBytes]))
    guard count > 0, let tls else { return nil }
    tls.willEncrypt(count)
    guard buffers.staging.drain(count, { encrypt($0, by: tls) }) else {
      fail(tls)
      return false
    }
    return flushWire()
  }

  private func encrypt(_ bytes: UnsafeRawBufferPointer, by tls: TLSSession) -> Bool {
    var done = 0
    while done < bytes.count {
      let result = SSL_write(tls.ssl, bytes.baseAddress! + done, Int32(bytes.count - done))
      guard result > 0 else { return false }
      done += Int(result)
    }
    return true
  }

  /// Passes the loop's buffer to the socket. Returns false if the socket is full or broken.
  @discardableResult
  private func flushWire() -> Bool {
    let count = buffers.wireCount
    guard count > 0 else { return !isWriting }
    if isWriting { return keepForLater(count) }
    switch link.tryWrite(UnsafeRawBufferPointer(start: buffers.wire, count: count)) {
    case .wrote(count):
      buffers.wireCount = 0
      return true
    case .wrote(let taken):
      isWriting = true
      writeLater(taken..<count)
      return false
    case .failed(let error):
      close(error.description)
      return false
    }
  }

  /// Lets the socket take the rest of the loop's buffer when it can. A small rest is copied, so that a peer that does not
  /// read holds no whole buffer.
  private func writeLater(_ rest: Range<Int>) {
    MemoryBudget.queued.add(rest.count)
    let isKept = rest.count <= LoopBuffers.copiedBytesMax
    let buffer: UnsafeMutableRawPointer
    if isKept {
      buffer = .allocate(byteCount: rest.count, alignment: 16)
      buffer.copyMemory(from: buffers.wire + rest.lowerBound, byteCount: rest.count)
      buffers.wireCount = 0
    } else {
      buffer = buffers.handOver()
    }
    link.write(owned: buffer, range: isKept ? 0..<rest.count : rest) { isSuccess in
      MemoryBudget.queued.add(-rest.count)
      if isKept { buffer.deallocate() } else { self.buffers.giveBack(buffer) }
      self.written(isSuccess)
    }
  }

  private func keepForLater(_ count: Int) -> Bool {
    buffers.wireCount = 0
    if late.count + count > Self.lateBytesMax {
      close("the peer does not read our responses")
    } else {
      late.append(contentsOf: UnsafeRawBufferPointer(start: buffers.wire, count: count))
    }
    return false
  }

  private func written(_ isSuccess: Bool) {
    isWriting = false
    guard isSuccess, phase != .closed else { return }
    if !late.isEmpty {
      _ = late.withUnsafeBytes { buffers.append($0.baseAddress!, $0.count) }
      late.removeAll()
      guard flushWire() else { return }
    }
    if phase == .open { setNeedsFlush() }
  }

  // MARK: Ending

  /// Sends the remaining output and closes the connection, because the session wants no more input.
  private func pumpAndEnd() {
    pump()
    if phase == .open, !isWriting { end() }
  }

  /// Sends a TLS close notification and gives the peer time to read it.
  private func end() {
    if let tls { SSL_shutdown(tls.ssl) }
    linger()
  }

  private func linger() {
    guard phase == .handshake || phase == .open else { return }
    phase = .lingering
    flushWire()
    guard phase == .lingering else { return }
    lingerTimer = buffers.loop.schedule(after: Self.lingerTime) { [weak self] in
      self?.close("the connection was closed")
    }
  }
}
