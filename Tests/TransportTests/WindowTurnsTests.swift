import Bytes
import Testing

@testable import Transport

// The budgets belong to the process, so each test needs one of its own.
@Suite("large requests on a crowded connection")
struct WindowTurnsTests {
  private static let large = [UInt8](repeating: 1, count: 1 << 20)

  /// A connection with about as much on its way as sockets would hold.
  private static func connect() -> SessionPair {
    var limits = HTTP2Limits()
    limits.connectionWindowBytes = 4 << 20
    limits.frameBytesMax = 16 << 10
    return SessionPair(server: limits)
  }

  /// Begins requests of 1 MiB that stop after 100 KB.
  private static func stall(_ count: Int, on pair: SessionPair) throws -> [HTTP2Stream] {
    defer { pair.pump() }
    return try (0..<count).map { _ in
      let stream = try pair.open().stream
      stream.send(raw: .init([0, 0, 16, 0, 0] + large[..<100_000]))
      return stream
    }
  }

  @Test("arrive in turns, so that none is refused")
  func turns() async {
    await #expect(processExitsWith: .success) {
      MemoryBudget.received.setLimit(32 << 20)
      let pair = Self.connect()
      for _ in 0..<100 { try pair.open().stream.send(Self.large) }
      pair.pump()
      #expect(pair.server.requests.count { $0.handler.messages.map(\.count) == [1 << 20] } == 100)
    }
  }

  @Test("hold up neither small requests nor streams that have had a message")
  func others() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      let earlier = try pair.open().stream
      earlier.send(Self.large)
      pair.pump()
      _ = try Self.stall(40, on: pair)
      let later = try pair.open().stream
      later.send([1])
      for _ in 0..<10 { for stream in [earlier, later] { stream.send(Self.large) } }
      pair.pump()
      #expect(pair.server.requests.map(\.handler.messages.count).filter { $0 > 0 } == [11, 11])
    }
  }

  @Test("pass on their turn when they are cancelled or refused", arguments: [true, false])
  func passOn(areCancelled: Bool) async {
    await #expect(processExitsWith: .success) { [areCancelled = areCancelled as Bool] in
      let pair = Self.connect()
      let stalled = try Self.stall(40, on: pair)
      try pair.open().stream.send(Self.large)
      pair.pump()
      let last = pair.server.requests[40].handler
      #expect(last.messages.isEmpty)
      for (stream, request) in zip(stalled, pair.server.requests) {
        if areCancelled { stream.reset(.cancel) } else { request.stream.discardIncoming() }
      }
      pair.pump()
      #expect(last.messages.count == 1)
    }
  }

  @Test("do not wait while the process has memory to spare")
  func uncrowded() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      _ = try Self.stall(20, on: pair)
      try pair.open().stream.send(Self.large)
      pair.pump()
      #expect(pair.server.requests[20].handler.messages.count == 1)
    }
  }
}
