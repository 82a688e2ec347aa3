internal import CShims
internal import CUV
internal import Glibc
internal import Model

/// Receives a socket's events, on the socket's loop.
public protocol TCPSocketDelegate: AnyObject {
  /// The most that the next `received` may bring. At least 1.
  var readBytesMax: Int { get }
  /// Bytes have arrived. They are in the loop's read buffer and valid only during the call.
  func received(_ bytes: UnsafeMutableRawBufferPointer)
  /// The peer has finished sending, but may still read.
  func readEnded()
  /// The socket is closed, by `close()` if `error` is nil. This is the last call.
  func closed(_ error: RuntimeError?)
}

extension TCPSocketDelegate {
  /// As much as the loop's read buffer holds.
  public var readBytesMax: Int { .max }
}

/// The result of a write.
public enum WriteResult {
  /// The number of bytes written. Fewer than offered means that the socket's buffer is full.
  case wrote(Int)
  /// The connection is broken.
  case failed(RuntimeError)
}

/// A TCP connection. Belongs to its loop's thread.
///
/// The libuv handle keeps the object alive until `closed` has been called.
public final class TCPSocket {
  /// The delegate, retained until the socket is closed.
  public var delegate: (any TCPSocketDelegate)?
  /// The loop to which the socket belongs.
  public unowned let loop: EventLoop
  /// The peer's numeric address and port.
  public private(set) lazy var remoteAddress: String = peerAddress()

  /// The socket's descriptor; nil once it is closed.
  public var descriptor: Int32? {
    var descriptor: Int32 = -1
    return uv_fileno(asHandle(handle), &descriptor) == 0 ? descriptor : nil
  }

  let handle = UnsafeMutablePointer<uv_tcp_t>.allocate(capacity: 1)
  private let request = UnsafeMutablePointer<uv_write_t>.allocate(capacity: 1)
  private var writeDone: ((Bool) -> Void)?
  private var closing = false
  private var failure: RuntimeError?
  /// Since when every read has filled the buffer.
  private var busySince: Instant?
  /// After this long, other sockets and timers get their turn. Left alone, libuv reads 32 full buffers in a row.
  private static let turnMax = Duration.milliseconds(1)

  init(loop: EventLoop) {
    self.loop = loop
    must(uv_tcp_init(loop.uv, handle), "uv_tcp_init")
    handle.pointee.data = Unmanaged.passRetained(self).toOpaque()
  }

  deinit {
    handle.deallocate()
    request.deallocate()
  }

  /// Takes over a descriptor, or passes on the negative errno given in its place. Closes it if that fails.
  func adopt(_ descriptor: Int32) -> Int32 {
    guard descriptor >= 0 else { return descriptor }
    let result = uv_tcp_open(handle, descriptor)
    if result < 0 { Glibc.close(descriptor) }
    return result
  }

  /// Disables Nagle's algorithm and enables keepalive.
  func configure() {
    uv_tcp_nodelay(handle, 1)
    uv_tcp_keepalive(handle, 1, 60)
  }

  /// Starts reading.
  public func startReading() {
    guard !closing else { return }
    let result = uv_read_start(asStream(handle), allocate, readCallback)
    if result < 0 && result != UV_EALREADY.rawValue { fail(result, "read from \(remoteAddress)") }
  }

  /// Stops reading until `startReading`. The peer's end is not noticed meanwhile.
  public func stopReading() { if !closing { uv_read_stop(asStream(handle)) } }

  /// Writes as many bytes as the kernel accepts without waiting.
  public func tryWrite(_ bytes: UnsafeRawBufferPointer) -> WriteResult {
    guard !closing else { return .wrote(0) }
    var buffer = uvBuffer(UnsafeMutableRawPointer(mutating: bytes.baseAddress!), bytes.count)
    let result = uv_try_write(asStream(handle), &buffer, 1)
    if result >= 0 { return .wrote(Int(result)) }
    if result == UV_EAGAIN.rawValue { return .wrote(0) }
    return .failed(RuntimeError(code: result, operation: "write to \(remoteAddress)"))
  }

  /// Writes `range` of a buffer owned by the caller, which must not change it until `done` is called, with true for
  /// success.
  ///
  /// Only one such write at a time; `tryWrite` accepts nothing in the meantime.
  public func write(
    owned base: UnsafeMutableRawPointer, range: Range<Int>, done: @escaping (Bool) -> Void
  ) {
    precondition(writeDone == nil, "a second write while one is under way")
    guard !closing else { return done(false) }
    writeDone = done
    var buffer = uvBuffer(base + range.lowerBound, range.count)
    request.pointee.data = Unmanaged.passUnretained(self).toOpaque()
    let result = uv_write(request, asStream(handle), &buffer, 1) { request, status in
      Unmanaged<TCPSocket>.fromOpaque(request!.pointee.data)._withUnsafeGuaranteedRef { $0.wrote(status) }
    }
    if result < 0 { wrote(result) }
  }

  private func wrote(_ status: Int32) {
    guard let done = writeDone else { return }
    writeDone = nil
    if status < 0 && status != UV_ECANCELED.rawValue { fail(status, "write to \(remoteAddress)") }
    done(status >= 0)
  }

  /// Closes the connection. Data not yet written is lost. `closed` is called later.
  public func close() {
    guard !closing else { return }
    closing = true
    uv_close(asHandle(handle), socketClosed)
  }

  fileprivate func fail(_ code: Int32, _ operation: String) {
    if failure == nil { failure = RuntimeError(code: code, operation: operation) }
    close()
  }

  /// Where to read the next bytes. Empty at the end of a turn: libuv then reports ENOBUFS, and comes back after polling.
  fileprivate func room() -> uv_buf_t {
    let isOver = busySince.map { monotonicNow() - $0 > Self.turnMax } ?? false
    let count = isOver ? 0 : min(EventLoop.readBufferBytes, delegate?.readBytesMax ?? .max)
    return uvBuffer(loop.readBuffer.baseAddress!, count)
  }

  fileprivate func read(_ count: Int, _ base: UnsafeMutablePointer<CChar>?) {
    busySince = count == EventLoop.readBufferBytes ? busySince ?? monotonicNow() : nil
    if count > 0 {
      delegate?.received(UnsafeMutableRawBufferPointer(start: base, count: count))
    } else if count == Int(UV_EOF.rawValue) {
      uv_read_stop(asStream(handle))
      delegate?.readEnded()
    } else if count < 0, count != Int(UV_ENOBUFS.rawValue) {
      fail(Int32(count), "read from \(remoteAddress)")
    }
  }

  fileprivate func ended() {
    let delegate = self.delegate
    self.delegate = nil
    delegate?.closed(failure)
  }

  private func peerAddress() -> String {
    guard let descriptor else { return "a closed connection" }
    return numericAddress(descriptor, newswire_peer_address) ?? "an unknown address"
  }
}

@inline(__always)
func asStream(_ pointer: UnsafeMutableRawPointer) -> UnsafeMutablePointer<uv_stream_t> {
  pointer.assumingMemoryBound(to: uv_stream_t.self)
}

private func uvBuffer(_ base: UnsafeMutableRawPointer, _ count: Int) -> uv_buf_t {
  uv_buf_t(base: base.assumingMemoryBound(to: CChar.self), len: count)
}

func numericAddress(
  _ descriptor: Int32, _ ask: (Int32, UnsafeMutablePointer<CChar>?, Int, UnsafeMutablePointer<Int32>?) -> Int32
) -> String? {
  var port: Int32 = 0
  var host = [CChar](repeating: 0, count: 64)
  guard ask(descriptor, &host, host.count, &port) == 0 else { return nil }
  return HostPort.join(host.withUnsafeBufferPointer { String(cString: $0.baseAddress!) }, port)
}

@inline(__always)
private func socket(_ data: UnsafeMutableRawPointer?, _ body: (TCPSocket) -> Void) {
  Unmanaged<TCPSocket>.fromOpaque(data!)._withUnsafeGuaranteedRef { body($0) }
}

private let allocate: uv_alloc_cb = { handle, _, buffer in
  socket(handle!.pointee.data) { buffer!.pointee = $0.room() }
}

private let readCallback: uv_read_cb = { stream, count, buffer in
  socket(stream!.pointee.data) { $0.read(count, buffer?.pointee.base) }
}

/// Releases the object. The handle's memory belongs to libuv until this callback.
private let socketClosed: uv_close_cb = { handle in
  Unmanaged<TCPSocket>.fromOpaque(handle!.pointee.data).takeRetainedValue().ended()
}

/// Closes a socket, a listener or the loop's wake-up handle that is still open when its loop ends.
func closeSocketAtEnd(_ handle: UnsafeMutablePointer<uv_handle_t>) {
  guard let data = handle.pointee.data else { return uv_close(handle, nil) }
  switch Unmanaged<AnyObject>.fromOpaque(data).takeUnretainedValue() {
  case let socket as TCPSocket: socket.close()
  case let listener as Listener: listener.close()
  default: uv_close(handle, nil)
  }
}
