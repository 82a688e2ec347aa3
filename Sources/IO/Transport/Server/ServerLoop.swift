import Model
import Runtime

/// The part of a server on one loop: its connections and, on the first loop, the listeners. Belongs to the loop.
final class ServerLoop {
  let requests = MessageDecoder()
  let inflater: Inflater
  let readPauses: ReadPauses
  private let loop: EventLoop
  private let number: Int
  private let shared: ServerShared
  private var listeners: [(listener: Listener, looks: LoopTimer)] = []
  private var connections: [ObjectIdentifier: HTTP2Connection] = [:]
  private var isDraining = false
  private var drained: [() -> Void] = []

  init(loop: EventLoop, number: Int, shared: ServerShared) {
    self.loop = loop
    self.number = number
    self.shared = shared
    inflater = Inflater(loop)
    readPauses = ReadPauses(loop)
  }

  /// Starts listening. Returns the address with its actual port. `look` is called every `LoopChoice.interval`.
  func listen(
    _ address: SocketAddress, look: @escaping () -> Void, accept: @escaping (AcceptedConnection) -> Void
  ) throws(RuntimeError) -> SocketAddress {
    guard !isDraining else {
      throw RuntimeError(code: 0, operation: "listen on \(address)", message: "the server is shutting down")
    }
    let listener = try loop.listenForOthers(on: address, accept: accept)
    listeners.append((listener, loop.schedule(every: LoopChoice.interval, look)))
    return listener.address
  }

  func accept(_ connection: AcceptedConnection) {
    guard !isDraining, let socket = connection.open(on: loop) else { return }
    guard let descriptor = socket.descriptor, descriptor < shared.descriptorsEnd else {
      return refuse(
        socket, "\(shared.descriptorsEnd) files and connections are already open: raise the limit of open files")
    }
    guard shared.reserveConnection(on: number) else {
      return refuse(socket, "there are \(shared.options.connectionsMax) connections already")
    }
    do throws(TLSError) {
      let facts = ConnectionInfo(
        loop: loop, remoteAddress: socket.remoteAddress, peer: nil, node: shared.options.node)
      let owner = ServerConnection(server: self, router: shared.router, facts: facts)
      let connection = try HTTP2Connection(
        socket: socket, tls: try shared.tls?.makeSession(), role: .server, options: shared.options.connection,
        owner: owner)
      connections[ObjectIdentifier(connection)] = connection
      connection.start()
    } catch {
      shared.releaseConnection(on: number)
      shared.report(
        ConnectionReport(
          kind: .handshakeFailed, remoteAddress: socket.remoteAddress, reason: error.description))
      socket.close()
    }
  }

  private func refuse(_ socket: TCPSocket, _ reason: String) {
    shared.report(ConnectionReport(kind: .overLimit, remoteAddress: socket.remoteAddress, reason: reason))
    socket.close()
  }

  func connectionClosed(_ connection: HTTP2Connection, reason: String, wasReady: Bool) {
    guard connections.removeValue(forKey: ObjectIdentifier(connection)) != nil else { return }
    shared.releaseConnection(on: number)
    if !wasReady, !connection.wasProbe {
      shared.report(
        ConnectionReport(kind: .handshakeFailed, remoteAddress: connection.remoteAddress, reason: reason))
    } else if connection.session.failure != nil {
      shared.report(
        ConnectionReport(kind: .protocolViolated, remoteAddress: connection.remoteAddress, reason: reason))
    }
    if connections.isEmpty { tellDrained() }
  }

  /// Accepts no new connections.
  func stopListening() {
    for (listener, looks) in listeners {
      listener.close()
      looks.cancel()
    }
    listeners = []
  }

  // MARK: Shutting down

  /// Stops listening and lets calls finish. `done` is called once all connections have closed.
  func drain(_ done: @escaping () -> Void) {
    isDraining = true
    stopListening()
    drained.append(done)
    if connections.isEmpty { return tellDrained() }
    for connection in connections.values { connection.drain() }
  }

  /// Aborts all remaining calls.
  func abortCalls() {
    let status = Status(.unavailable, "the server is shutting down")
    for connection in connections.values {
      connection.session.refuseNewStreams()
      for stream in connection.session.openStreamObjects {
        (stream.handler as? ServerCall)?.abort(status, .failed(status))
      }
    }
  }

  /// Closes all remaining connections.
  func closeAll() {
    for connection in connections.values { connection.close("the server is shutting down") }
  }

  private func tellDrained() {
    let drained = self.drained
    self.drained = []
    for done in drained { done() }
  }

  /// Stops reading from a connection, if it is still open.
  func pause(_ connection: ObjectIdentifier, while isNeeded: @escaping () -> Bool) {
    if let connection = connections[connection] { readPauses.pause(connection, while: isNeeded) }
  }
}
