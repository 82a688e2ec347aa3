import Glibc
import Model
import Testing

@testable import Runtime

/// Echoes every byte.
private final class Echo: TCPSocketDelegate {
  private let socket: TCPSocket
  init(_ socket: TCPSocket) { self.socket = socket }
  func received(_ bytes: UnsafeMutableRawBufferPointer) { _ = socket.tryWrite(UnsafeRawBufferPointer(bytes)) }
  func readEnded() { socket.close() }
  func closed(_ error: RuntimeError?) {}
}

/// Records what it receives.
private final class Listening: TCPSocketDelegate, @unchecked Sendable {
  let heard: AsyncStream<[UInt8]>
  private let continuation: AsyncStream<[UInt8]>.Continuation
  init() { (heard, continuation) = AsyncStream.makeStream() }
  func received(_ bytes: UnsafeMutableRawBufferPointer) { continuation.yield(Array(bytes)) }
  func readEnded() { continuation.finish() }
  func closed(_ error: RuntimeError?) { continuation.finish() }
}

/// Takes long for each read, and notes its size. A timer that each read sets notes 0.
private final class Dawdling: TCPSocketDelegate, Sendable {
  let events = Journal<Int>()
  private let loop: EventLoop
  init(_ loop: EventLoop) { self.loop = loop }
  func received(_ bytes: UnsafeMutableRawBufferPointer) {
    events.add(bytes.count)
    loop.schedule(after: .zero) { [events] in events.add(0) }
    dawdle(.milliseconds(3))
  }
  func readEnded() {}
  func closed(_ error: RuntimeError?) {}
}

private func connect(_ loop: EventLoop, host: String = "127.0.0.1", port: Int, timeout: Duration = .seconds(30))
  async throws -> LoopBound<TCPSocket>
{
  try await withCheckedThrowingContinuation { continuation in
    loop.execute {
      loop.connect(to: host, port: port, timeout: timeout) { result in
        continuation.resume(with: result.map { LoopBound($0, on: loop) })
      }
    }
  }
}

@Suite("TCP")
struct TCPTests {
  @Test("connections over loopback are not paced, whatever the system's default")
  func congestionControl() async throws {
    try await withEchoServer(loops: 1) { group, port in
      let name = try await connect(group.loops[0], port: port).run { socket in
        defer { socket.close() }
        var (name, length) = ([UInt8](repeating: 0, count: 16), socklen_t(16))
        getsockopt(socket.descriptor ?? -1, Int32(IPPROTO_TCP), TCP_CONGESTION, &name, &length)
        return String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)
      }
      #expect(name == "reno")
    }
  }

  private func withEchoServer(
    loops: Int, _ body: (EventLoopGroup, Int) async throws -> Void
  ) async throws {
    let group = try EventLoopGroup(count: loops, name: "tcp")
    defer { group.stop() }
    let server = group.loops[0]
    let port = try await onLoop(server) {
      try server.listen(on: SocketAddress(host: "127.0.0.1", port: 0)) { socket in
        socket.delegate = Echo(socket)
        socket.startReading()
      }.address.port
    }
    try await body(group, port)
  }

  @Test("bytes come back from a server on the same loop and on another", arguments: [1, 2])
  func echo(loops: Int) async throws {
    try await withEchoServer(loops: loops) { group, port in
      let socket = try await connect(group.loops[loops - 1], port: port)
      let listening = Listening()
      socket.execute { socket in
        socket.delegate = listening
        socket.startReading()
        _ = [1, 2, 3].withUnsafeBytes { socket.tryWrite(UnsafeRawBufferPointer(rebasing: $0[0..<1])) }
      }
      var iterator = listening.heard.makeAsyncIterator()
      #expect(await iterator.next() == [1])
      socket.execute { $0.close() }
      #expect(await iterator.next() == nil)
    }
  }

  @Test("a name is resolved before connecting", arguments: ["localhost", "127.1"])
  func names(host: String) async throws {
    try await withEchoServer(loops: 1) { group, port in
      let socket = try await connect(group.loops[0], host: host, port: port)
      #expect(try await socket.run { $0.remoteAddress } == "127.0.0.1:\(port)")
    }
  }

  @Test("an IPv4 peer of an IPv6 socket has its usual address", .enabled(if: access("/proc/net/if_inet6", F_OK) == 0))
  func mappedAddress() async throws {
    try await withEchoServer(loops: 1) { group, port in
      let socket = try await connect(group.loops[0], host: "::ffff:127.0.0.1", port: port)
      #expect(try await socket.run { $0.remoteAddress } == "127.0.0.1:\(port)")
    }
  }

  /// Makes `host` stand for these addresses, as a late lookup does.
  private func name(_ host: String, _ addresses: [(host: String, port: Int)]) throws {
    let all = try addresses.map { try SocketAddress(host: $0.host, port: $0.port).withSockaddr(storage) }
    LateLookups.shared.keep(all, of: "\(host):1")
  }

  @Test("a lookup that outlasts its attempt serves the next one", .timeLimit(.minutes(1)))
  func lateLookup() async throws {
    try await withEchoServer(loops: 1) { group, port in
      let loop = group.loops[0]
      // Only the resolver understands this short form.
      try await onLoop(loop) { loop.connect(to: "127.1", port: port, timeout: .zero) { _ in }.cancel() }
      while LateLookups.shared.take("127.1:\(port)") == nil { try await Task.sleep(for: .milliseconds(10)) }
    }
  }

  @Test("an address that does not answer leaves time for the next")
  func silentAddress() async throws {
    // A listener whose backlog is full ignores further attempts.
    let (listener, filler) = (
      socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0), socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    )
    defer { for descriptor in [listener, filler] { close(descriptor) } }
    var (bound, size) = (sockaddr_in(), socklen_t(MemoryLayout<sockaddr_in>.size))
    try #require(listen(listener, 0) == 0)
    withUnsafeMutablePointer(to: &bound) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        #expect(getsockname(listener, $0, &size) == 0)
        #expect(Glibc.connect(filler, $0, size) == 0)
      }
    }
    let silent = Int(bound.sin_port.bigEndian)
    try await withEchoServer(loops: 1) { group, port in
      try name("two.invalid", [("127.0.0.1", silent), ("127.0.0.1", port)])
      let socket = try await connect(group.loops[0], host: "two.invalid", port: 1, timeout: .seconds(10))
      #expect(try await socket.run { $0.remoteAddress } == "127.0.0.1:\(port)")
    }
  }

  @Test("an address without a route does not hide that another has refused")
  func refusedBeforeUnreachable() async throws {
    try await withEchoServer(loops: 1) { group, _ in
      try name("gone.invalid", [("127.0.0.1", 1), ("255.255.255.255", 1)])
      let error = await #expect(throws: RuntimeError.self) {
        try await connect(group.loops[0], host: "gone.invalid", port: 1)
      }
      #expect(error?.code == -ECONNREFUSED)
    }
  }

  @Test("a refused connection says so, with the address")
  func refused() async throws {
    let loop = try EventLoop(name: "refused")
    loop.start()
    defer { loop.stop() }
    let port = try await onLoop(loop) {
      let listener = try loop.listen(on: SocketAddress(host: "127.0.0.1", port: 0)) { $0.close() }
      listener.close()
      return listener.address.port
    }
    await #expect {
      _ = try await connect(loop, port: port)
    } throws: { error in
      "\(error)" == "connect to 127.0.0.1:\(port): connection refused"
    }
  }

  @Test("a socket that is full hands the rest over in one write and takes more afterwards")
  func fullSocket() async throws {
    let loop = try EventLoop(name: "full")
    loop.start()
    defer { loop.stop() }
    let reader = Listening()
    let port = try await onLoop(loop) {
      try loop.listen(on: SocketAddress(host: "127.0.0.1", port: 0)) { socket in
        socket.delegate = reader
        // The reader starts late, so that the writer fills the socket.
        loop.schedule(after: .milliseconds(20)) { socket.startReading() }
      }.address.port
    }
    let socket = try await connect(loop, port: port)
    let total = 64 << 20
    socket.execute { socket in
      let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: total, alignment: 16)
      memory.initializeMemory(as: UInt8.self, repeating: 7)
      guard case .wrote(let taken) = socket.tryWrite(UnsafeRawBufferPointer(memory)), taken < total else { return }
      socket.write(owned: memory.baseAddress!, range: taken..<total) { _ in
        memory.deallocate()
        socket.close()
      }
    }
    var received = 0
    for await bytes in reader.heard { received += bytes.count }
    #expect(received == total)
  }

  @Test("a socket that always has more to read lets timers have their turn", .timeLimit(.minutes(1)))
  func turns() async throws {
    let group = try EventLoopGroup(count: 2, name: "turns")
    defer { group.stop() }
    let (loop, total) = (group.loops[0], 16 << 20)
    let reader = Dawdling(loop)
    let port = try await onLoop(loop) {
      try loop.listen(on: SocketAddress(host: "127.0.0.1", port: 0)) { socket in
        socket.delegate = reader
        socket.startReading()
      }.address.port
    }
    try await connect(group.loops[1], port: port).execute { socket in
      let memory = UnsafeMutableRawPointer.allocate(byteCount: total, alignment: 16)
      memory.initializeMemory(as: UInt8.self, repeating: 7, count: total)
      socket.write(owned: memory, range: 0..<total) { _ in memory.deallocate() }
    }
    while reader.events.all.reduce(0, +) < total { try await Task.sleep(for: .milliseconds(10)) }
    #expect(reader.events.all.split(separator: 0).allSatisfy { $0.count <= 2 })
  }
}
