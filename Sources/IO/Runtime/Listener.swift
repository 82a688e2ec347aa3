internal import CShims
internal import CUV
internal import Glibc
internal import Model
internal import Synchronization

/// An accepted connection that does not belong to a loop yet. Closed on release if it has not been opened.
public final class AcceptedConnection: Sendable {
  private let descriptor: Atomic<Int32>

  fileprivate init(_ descriptor: Int32) { self.descriptor = Atomic(descriptor) }

  deinit {
    let descriptor = take()
    if descriptor >= 0 { close(descriptor) }
  }

  /// True if its descriptor is lower than `end`.
  public func isBelow(_ end: Int32) -> Bool { descriptor.load(ordering: .relaxed) < end }

  private func take() -> Int32 { descriptor.exchange(-1, ordering: .relaxed) }

  /// Opens the connection on `loop`, which must be the current one. The socket is not reading yet. Nil if the
  /// connection was opened before or cannot be.
  public func open(on loop: EventLoop) -> TCPSocket? {
    precondition(loop.isCurrent, "not on loop \(loop.name)")
    let descriptor = take()
    guard descriptor >= 0 else { return nil }
    let socket = TCPSocket(loop: loop)
    guard socket.adopt(descriptor) >= 0 else {
      socket.close()
      return nil
    }
    socket.configure()
    return socket
  }
}

/// A listening socket. Belongs to its loop's thread.
///
/// Accepts connections itself instead of using libuv's streams, which retry forever and block the loop when no
/// descriptor is left.
public final class Listener {
  /// The address on which it listens, with the actual port if 0 was requested.
  public let address: SocketAddress
  private unowned let loop: EventLoop
  private let handle = UnsafeMutablePointer<uv_poll_t>.allocate(capacity: 1)
  private let descriptor: Int32
  private let accept: (AcceptedConnection) -> Void
  private var closing = false
  /// A spare descriptor. When no others are left, it allows a connection to be accepted and closed instead of waiting
  /// forever.
  private var reserve: Int32

  /// The maximum number of connections to accept before the loop handles other work. Each brings a handshake, which
  /// takes milliseconds.
  private static let burst = 4
  /// The connections that the kernel keeps until they are accepted.
  private static let backlog: Int32 = 1024
  /// How long to stop accepting when connections cannot even be refused.
  private static let rest = Duration.milliseconds(50)

  fileprivate init(
    loop: EventLoop, on address: SocketAddress, accept: @escaping (AcceptedConnection) -> Void
  ) throws(RuntimeError) {
    self.loop = loop
    self.accept = accept
    reserve = Self.spare()
    descriptor = address.withSockaddr { newswire_listen_tcp($0, $1, Self.backlog) }
    let bound = numericAddress(descriptor, newswire_local_address).flatMap(HostPort.split)
    self.address = try SocketAddress(host: bound?.host ?? address.host, port: bound?.port ?? address.port)
    try Runtime.check(descriptor, "listen on \(address)")
    must(uv_poll_init(loop.uv, handle, descriptor), "uv_poll_init")
    handle.pointee.data = Unmanaged.passRetained(self).toOpaque()
    start()
  }

  deinit {
    handle.deallocate()
    if reserve >= 0 { Glibc.close(reserve) }
  }

  private static func spare() -> Int32 { open("/dev/null", O_RDONLY | O_CLOEXEC) }

  /// Stops listening. Accepted connections stay open.
  public func close() {
    guard !closing else { return }
    closing = true
    uv_close(asHandle(handle)) { handle in
      Unmanaged<Listener>.fromOpaque(handle!.pointee.data).release()
    }
    Glibc.close(descriptor)
  }

  private func start() {
    guard !closing else { return }
    let result = uv_poll_start(handle, Int32(UV_READABLE.rawValue)) { handle, _, _ in
      Unmanaged<Listener>.fromOpaque(handle!.pointee.data)._withUnsafeGuaranteedRef { $0.acceptAll() }
    }
    must(result, "uv_poll_start")
  }

  private func acceptAll() {
    for _ in 0..<Self.burst where !closing {
      let connection = newswire_accept(descriptor)
      switch connection {
      case 0...: accept(AcceptedConnection(connection))
      case -EAGAIN: return
      case -EMFILE, -ENFILE, -ENOBUFS, -ENOMEM:
        guard shedOne() else { return pause() }
      default: continue  // The connection was closed before it was accepted.
      }
    }
  }

  /// At the descriptor limit, uses the spare descriptor to accept a connection and close it.
  ///
  /// Returns false if another thread has taken the free descriptor.
  private func shedOne() -> Bool {
    if reserve < 0 { reserve = Self.spare() }
    guard reserve >= 0 else { return false }
    Glibc.close(reserve)
    let refused = newswire_accept(descriptor)
    if refused >= 0 { Glibc.close(refused) }
    reserve = Self.spare()
    return refused >= 0
  }

  private func pause() {
    uv_poll_stop(handle)
    loop.schedule(after: Self.rest) { [weak self] in self?.start() }
  }
}

extension EventLoop {
  /// Listens on `address` and calls `accept` on this loop for every connection, which can be opened on any loop.
  public func listenForOthers(
    on address: SocketAddress, accept: @escaping (AcceptedConnection) -> Void
  ) throws(RuntimeError) -> Listener {
    precondition(isCurrent, "not on loop \(name)")
    return try Listener(loop: self, on: address, accept: accept)
  }

  /// Listens on `address` and calls `accept` on this loop with a socket for every connection. The socket is not reading
  /// yet.
  public func listen(
    on address: SocketAddress, accept: @escaping (TCPSocket) -> Void
  ) throws(RuntimeError) -> Listener {
    try listenForOthers(on: address, accept: { [unowned self] in $0.open(on: self).map(accept) })
  }
}
