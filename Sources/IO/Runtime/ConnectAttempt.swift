internal import CShims
internal import CUV
internal import Glibc
internal import Model
internal import Synchronization

/// An outgoing connection attempt: resolves the name, then tries its addresses in order. Belongs to its loop's thread.
///
/// Ends exactly once: with a socket, an error or a timeout, or silently after `cancel()`.
public final class ConnectAttempt {
  private unowned let loop: EventLoop
  private let target: String
  private var completion: ((Result<TCPSocket, RuntimeError>) -> Void)?
  private var timer: LoopTimer?
  private var deadline = Instant(0)
  /// Ends the time of the current address, if there are more.
  private var addressTimer: LoopTimer?
  private var candidates: [sockaddr_storage] = []
  private var socket: TCPSocket?
  /// The error that says most about the peer: silence, then the first one of an address that has a route.
  private var error: RuntimeError?

  fileprivate init(
    loop: EventLoop, target: String, completion: @escaping (Result<TCPSocket, RuntimeError>) -> Void
  ) {
    self.loop = loop
    self.target = target
    self.completion = completion
  }

  /// Cancels the attempt without calling the completion.
  public func cancel() {
    completion = nil
    finish()
  }

  fileprivate func start(host: String, port: Int, timeout: Duration) {
    deadline = loop.now + timeout
    timer = loop.schedule(after: timeout) { [weak self] in
      guard let self else { return }
      self.end(
        .failure(
          RuntimeError(
            code: UV_ETIMEDOUT.rawValue, operation: "connect to \(self.target)",
            message: "no answer within \(timeout)")))
    }
    // RFC 6761 reserves that name for both loopback addresses, whatever a resolver says.
    let numeric = (host == "localhost" ? ["127.0.0.1", "::1"] : [host]).compactMap {
      try? SocketAddress(host: $0, port: port)
    }
    if !numeric.isEmpty {
      candidates = numeric.map { $0.withSockaddr(storage(of:size:)) }
      tryNext()
    } else if let known = LateLookups.shared.take(target) {
      candidates = known
      tryNext()
    } else {
      resolve(host, port)
    }
  }

  private func resolve(_ host: String, _ port: Int) {
    let request = UnsafeMutablePointer<uv_getaddrinfo_t>.allocate(capacity: 1)
    request.pointee.data = Unmanaged.passRetained(self).toOpaque()
    var hints = addrinfo()
    hints.ai_family = AF_UNSPEC
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    let result = uv_getaddrinfo(
      loop.uv, request,
      { request, status, list in
        let attempt = Unmanaged<ConnectAttempt>.fromOpaque(request!.pointee.data).takeRetainedValue()
        attempt.resolved(status, list)
        uv_freeaddrinfo(list)
        request!.deallocate()
      }, host, String(port), &hints)
    if result < 0 {
      Unmanaged<ConnectAttempt>.fromOpaque(request.pointee.data).release()
      request.deallocate()
      end(.failure(RuntimeError(code: result, operation: "look up \(host)")))
    }
  }

  private func resolved(_ status: Int32, _ list: UnsafeMutablePointer<addrinfo>?) {
    if status < 0 { return end(.failure(RuntimeError(code: status, operation: "look up \(target)"))) }
    var entry = list
    while let info = entry?.pointee {
      if let address = info.ai_addr { candidates.append(storage(of: address, size: Int(info.ai_addrlen))) }
      entry = info.ai_next
    }
    if loop.now >= deadline { LateLookups.shared.keep(candidates, of: target) }
    tryNext()
  }

  private func tryNext() {
    guard completion != nil else { return }
    // Nothing would close a new socket.
    if loop.isEnding {
      return end(.failure(RuntimeError(code: UV_ECANCELED.rawValue, operation: "connect to \(target)")))
    }
    guard !candidates.isEmpty else {
      let fallback = RuntimeError(
        code: UV_EAI_NONAME.rawValue, operation: "connect to \(target)", message: "the name has no address")
      return end(.failure(error ?? fallback))
    }
    var address = candidates.removeFirst()
    let socket = TCPSocket(loop: loop)
    self.socket = socket
    let opened = socket.adopt(newswire_tcp_socket(&address, 0))
    guard opened >= 0 else { return connected(opened) }
    if !candidates.isEmpty {
      // Closing ends the request as cancelled.
      addressTimer = loop.schedule(after: (deadline - loop.now) / (candidates.count + 1)) { socket.close() }
    }
    let request = UnsafeMutablePointer<uv_connect_t>.allocate(capacity: 1)
    request.pointee.data = Unmanaged.passRetained(self).toOpaque()
    let result = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        uv_tcp_connect(request, socket.handle, $0) { request, status in
          let attempt = Unmanaged<ConnectAttempt>.fromOpaque(request!.pointee.data).takeRetainedValue()
          request!.deallocate()
          attempt.connected(status)
        }
      }
    }
    if result < 0 {
      Unmanaged<ConnectAttempt>.fromOpaque(request.pointee.data).release()
      request.deallocate()
      connected(result)
    }
  }

  private func connected(_ status: Int32) {
    guard completion != nil, let socket else { return }
    addressTimer.take()?.cancel()
    if status < 0 {
      let isSilent = status == UV_ECANCELED.rawValue
      if isSilent || error.map({ [-ENETUNREACH, -EADDRNOTAVAIL, -EAFNOSUPPORT].contains($0.code) }) ?? true {
        let code = isSilent ? UV_ETIMEDOUT.rawValue : status
        error = RuntimeError(code: code, operation: "connect to \(target)")
      }
      self.socket = nil
      socket.close()
      return tryNext()
    }
    socket.configure()
    self.socket = nil
    end(.success(socket))
  }

  private func end(_ result: Result<TCPSocket, RuntimeError>) {
    let completion = self.completion
    self.completion = nil
    finish()
    completion?(result)
  }

  private func finish() {
    timer?.cancel()
    timer = nil
    addressTimer.take()?.cancel()
    socket?.close()
    socket = nil
  }
}

/// The addresses of names whose lookup has outlasted its attempt, for the next one. If the first name server is down,
/// every lookup takes seconds.
final class LateLookups: Sendable {
  static let shared = LateLookups()
  private static let lifetime = Duration.seconds(30)

  private let kept = Mutex<[String: (addresses: [sockaddr_storage], until: Instant)]>([:])

  func keep(_ addresses: [sockaddr_storage], of target: String) {
    let now = monotonicNow()
    kept.withLock { kept in
      kept = kept.filter { $0.value.until > now }
      kept[target] = (addresses, now + Self.lifetime)
    }
  }

  /// Each serves one attempt: the node may have moved since.
  func take(_ target: String) -> [sockaddr_storage]? {
    kept.withLock { $0.removeValue(forKey: target) }.flatMap { $0.until > monotonicNow() ? $0.addresses : nil }
  }
}

func storage(of address: UnsafePointer<sockaddr>, size: Int) -> sockaddr_storage {
  var storage = sockaddr_storage()
  withUnsafeMutableBytes(of: &storage) { bytes in
    bytes.copyMemory(from: UnsafeRawBufferPointer(start: address, count: min(size, bytes.count)))
  }
  return storage
}

extension EventLoop {
  /// Connects to `host`, a name or a numeric address, within `timeout`. The resulting socket is not reading yet.
  @discardableResult
  public func connect(
    to host: String, port: Int, timeout: Duration,
    completion: @escaping (Result<TCPSocket, RuntimeError>) -> Void
  ) -> ConnectAttempt {
    precondition(isCurrent, "not on loop \(name)")
    let target = HostPort.join(host, port)
    guard !isEnding else {
      let attempt = ConnectAttempt(loop: self, target: target) { _ in }
      completion(.failure(RuntimeError(code: UV_ECANCELED.rawValue, operation: "connect to \(target)")))
      return attempt
    }
    let attempt = ConnectAttempt(loop: self, target: target, completion: completion)
    attempt.start(host: host, port: port, timeout: timeout)
    return attempt
  }
}
