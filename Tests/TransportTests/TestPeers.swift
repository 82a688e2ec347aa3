import Bytes
import Glibc
import Messages
import Model
import Runtime
import Synchronization
import Testing

@testable import Transport

/// The message type and methods of the tests.
typealias Parcel = GoogleProtobuf.AnyMessage

enum Echo {
  static let unary = Method<Parcel, Parcel>(path: "/test.Echo/Unary", kind: .unary)
  static let hold = Method<Parcel, Parcel>(path: "/test.Echo/Hold", kind: .unary)
  static let download = Method<Parcel, Parcel>(path: "/test.Echo/Download", kind: .serverStreaming)
  static let upload = Method<Parcel, Parcel>(path: "/test.Echo/Upload", kind: .clientStreaming)
  static let both = Method<Parcel, Parcel>(path: "/test.Echo/Both", kind: .bidirectional)
}

/// A value that a test can wait for.
final class Signal<Value: Sendable>: Sendable {
  private let stream: AsyncStream<Value>
  private let continuation: AsyncStream<Value>.Continuation

  init() { (stream, continuation) = AsyncStream.makeStream() }

  func send(_ value: Value) { continuation.yield(value) }

  /// Waits for the next value.
  func next() async throws -> Value {
    for await value in stream { return value }
    throw CancellationError()
  }
}

extension Signal where Value == Void {
  func send() { send(()) }
}

/// A server without TLS, on its own loops.
final class ClearServer: Sendable {
  let group: EventLoopGroup
  let server: Server
  let address: SocketAddress

  init(
    port: Int = 0, loops: Int = 1, options change: (inout ServerOptions) -> Void = { _ in },
    _ build: (inout Router) -> Void
  ) async throws {
    var options = ServerOptions()
    change(&options)
    group = try EventLoopGroup(count: loops, name: "server")
    var router = Router()
    build(&router)
    server = Server(group: group, tls: nil, options: options, router: router)
    do {
      address = try await server.listen(SocketAddress(host: "127.0.0.1", port: port))
    } catch {
      group.stop()
      throw error
    }
  }

  /// Stops everything immediately.
  func stop() async {
    await server.shutdown(grace: .zero)
    group.stop()
  }
}

/// A server that responds as scripted by a test, correctly or not. Belongs to its loop.
final class ScriptedServer: HTTP2ConnectionOwner, @unchecked Sendable {
  typealias Script = (HTTP2Stream, HeaderBlock, HTTP2Connection) -> Void

  let loop: EventLoop
  private(set) var port = 0
  private var listener: Listener?
  private var script: Script?
  private var connections: [HTTP2Connection] = []

  /// Starts a server on its own loop, where `script` handles each request.
  static func start(_ script: @escaping @Sendable (HTTP2Stream, HeaderBlock, HTTP2Connection) -> Void) async throws
    -> ScriptedServer
  {
    let server = ScriptedServer(loop: try EventLoop(name: "scripted"))
    server.loop.start()
    try await LoopBound(server, on: server.loop).run { try $0.listen(script) }
    return server
  }

  private init(loop: EventLoop) { self.loop = loop }

  private func listen(_ script: @escaping Script) throws {
    self.script = script
    let listener = try loop.listen(on: SocketAddress(host: "127.0.0.1", port: 0)) { [unowned self] socket in
      do {
        let connection = try HTTP2Connection(
          socket: socket, tls: nil, role: .server, options: HTTP2ConnectionOptions(), owner: self)
        connections.append(connection)
        connection.start()
      } catch { Issue.record(error) }
    }
    port = listener.address.port
    self.listener = listener
  }

  func stop() { loop.stop() }

  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock, on connection: HTTP2Connection) {
    stream.handler = RecordingHandler()
    script?(stream, headers, connection)
  }

  func connectionReady(_ connection: HTTP2Connection) {}
  func settingsChanged(_ connection: HTTP2Connection) {}
  func goAwayReceived(_ connection: HTTP2Connection, debugText: String) {}
  func connectionClosed(_ connection: HTTP2Connection, reason: String, wasReady: Bool) {}
}

extension HTTP2Stream {
  /// Sends a complete, valid response to a unary call.
  func answer(_ parcel: Parcel) { answer(parcel.serialized) }
}

/// A client's loop and its channels, which `stop` ends.
final class ClientLoop: Sendable {
  let loop: EventLoop

  init() throws {
    loop = try EventLoop(name: "client")
    loop.start()
  }

  func channel(_ ports: [Int], _ change: (inout ChannelOptions) -> Void = { _ in }) -> Channel {
    var options = ChannelOptions()
    options.backoff = Backoff(initial: .milliseconds(20), max: .milliseconds(100))
    change(&options)
    return Channel(addresses: ports.map { ("127.0.0.1", $0) }, tls: nil, loop: loop, options: options)
  }

  func stop() { loop.stop() }
}

/// Blocks a thread until another one releases it.
final class Blocker: @unchecked Sendable {
  private let semaphore = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

  init() { sem_init(semaphore, 0, 0) }

  deinit {
    sem_destroy(semaphore)
    semaphore.deallocate()
  }

  func wait() { sem_wait(semaphore) }
  func release() { sem_post(semaphore) }
}

/// The status with which a call fails. Records an issue if it succeeds.
func failure(
  sourceLocation: SourceLocation = #_sourceLocation, _ body: () async throws -> Void
) async -> Status {
  do {
    try await body()
  } catch let status as Status {
    return status
  } catch {
    Issue.record(error, sourceLocation: sourceLocation)
  }
  Issue.record("the call ended well", sourceLocation: sourceLocation)
  return .ok
}
