import Bytes
import Testing

@testable import Transport

// The budgets belong to the process, so each test needs one of its own.
@Suite("large requests on a crowded connection")
struct StreamTurnsTests {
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

  @Test("end their connection's turn when they are cancelled or refused", arguments: [true, false])
  func endTurn(isCancelled: Bool) async {
    await #expect(processExitsWith: .success) { [isCancelled = isCancelled as Bool] in
      let pair = Self.connect()
      let stalled = try Self.stall(1, on: pair)[0]
      pair.server.session.beginTurn()
      try pair.open().stream.reset(.cancel)
      pair.pump()
      #expect(pair.server.session.flow.hasTurn)
      if isCancelled { stalled.reset(.cancel) } else { pair.server.requests[0].stream.discardIncoming() }
      pair.pump()
      #expect(!pair.server.session.flow.hasTurn)
    }
  }

  @Test("keep their connection's turn until all that hold much memory are complete")
  func interleaved() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      let stalled = try Self.stall(3, on: pair)
      try pair.open().stream.send(raw: .init([0, 0, 16, 0, 0] + Self.large[..<10_000]))
      pair.server.session.beginTurn()
      let hasTurn = stalled.map { stream in
        stream.send(raw: .init(Array(Self.large[100_000...])))
        pair.pump()
        return pair.server.session.flow.hasTurn
      }
      #expect(hasTurn == [true, true, false])
    }
  }

  @Test("do not keep their connection's turn by leaving one unfinished")
  func unfinished() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      _ = try Self.stall(1, on: pair)
      pair.server.session.beginTurn()
      let hasTurn = try (0..<InboundFlow.messagesInTurnMax).map { _ in
        try pair.open().stream.send(Self.large)
        pair.pump()
        return pair.server.session.flow.hasTurn
      }
      #expect(hasTurn.firstIndex(of: false) == InboundFlow.messagesInTurnMax - 1)
    }
  }

  @Test("take little memory for what was sent before their client heard of turns")
  func early() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      for _ in 0..<200 { try pair.open().stream.send(raw: .init([0, 0, 16, 0, 0] + Self.large[..<10_000])) }
      pair.pump()
      #expect(MemoryBudget.announced.heldBytes < 40 << 20)
    }
  }

  @Test("take their memory only when it is their turn")
  func memory() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      _ = try Self.stall(40, on: pair)
      let before = MemoryBudget.announced.heldBytes
      _ = try Self.stall(200, on: pair)
      #expect(MemoryBudget.announced.heldBytes == before)
    }
  }

  @Test("arrive unchanged, also if they do not wait for their turn", arguments: [true, false])
  func unchanged(hasHeard: Bool) async {
    await #expect(processExitsWith: .success) { [hasHeard = hasHeard as Bool] in
      let pair = Self.connect()
      MemoryBudget.announced.add(32 << 20)
      let messages = (0..<6).map { number in (0..<100_000 + number).map { UInt8($0 % 251) } }
      for (number, message) in messages.enumerated() {
        try pair.open().stream.send(message)
        if hasHeard, number == 1 { pair.pump() }
      }
      pair.pump()
      #expect(pair.server.session.flow.takesTurns)
      #expect(pair.server.requests.map(\.handler.messages) == messages.map { [$0] })
      #expect(MemoryBudget.announced.heldBytes == 32 << 20)
    }
  }

  /// What happens between two checks of a connection whose stalled requests hold up another.
  enum Interval: Codable {
    case silent, answered, progress, paused
  }

  @Test(
    "stop waiting only if their peer answers a ping, but sends nothing of those whose turn it is",
    arguments: [
      ([.silent, .silent, .answered], true), ([.silent, .silent, .silent, .silent, .answered], true),
      ([.silent, .silent, .silent, .silent], false), ([.silent, .answered], false),
      ([.silent, .silent, .progress, .answered], false), ([.silent, .silent, .paused, .answered], false),
    ] as [([Interval], Bool)])
  func standstill(intervals: [Interval], isOver: Bool) async {
    await #expect(processExitsWith: .success) { [intervals = intervals as [Interval], isOver = isOver as Bool] in
      let pair = Self.connect()
      let stalled = try Self.stall(40, on: pair)
      try pair.open().stream.send(Self.large)
      pair.pump()
      let flow = pair.server.session.flow
      for interval in intervals {
        if interval == .answered { flow.pingAnswered() }
        if interval == .progress { stalled[0].send(raw: .init([1])) }
        pair.pump()
        _ = flow.checkProgress(isReading: interval != .paused)
      }
      pair.pump()
      #expect(pair.server.requests[40].handler.messages.count == (isOver ? 1 : 0))
    }
  }

  /// A frame with a message of 16 KiB, on the first stream of a connection.
  private static let frame = RawFrame.frame(0, 0, 1, [0, 0, 0, 0x3f, 0xfb] + large[..<0x3ffb])

  @Test("may use credit that their client took before it acknowledged narrow windows, as .NET does")
  func overdraft() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      _ = try pair.open()
      _ = try Self.stall(40, on: pair)
      for _ in 0..<3 { pair.server.input(Self.frame) }
      #expect(pair.server.requests[0].handler.messages.count == 3)
    }
  }

  @Test("are reset beyond the most credit that they can have had", arguments: [0, 40])
  func overdraftLimit(crowd: Int) async {
    await #expect(processExitsWith: .success) { [crowd = crowd as Int] in
      let pair = Self.connect()
      _ = try pair.open()
      _ = try Self.stall(crowd, on: pair)
      let (stream, _, handler) = pair.server.requests[0]
      stream.pauseReceiving()
      let framesPerWindow = HTTP2Limits().streamWindowBytes >> 14
      var accepted = -1
      while handler.end == nil, accepted < 3 * framesPerWindow {
        pair.server.input(Self.frame)
        _ = pair.server.output()
        accepted += 1
      }
      #expect(accepted == (crowd == 0 ? framesPerWindow : 2 * framesPerWindow - 1))
      #expect(handler.end == .reset(code: HTTP2ErrorCode.flowControlError.rawValue))
    }
  }

  @Test("do not hold up a stream whose first message has fitted into its narrow window")
  func fitting() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      _ = try Self.stall(40, on: pair)
      let stream = try pair.open().stream
      stream.send(raw: .init([0, 0, 0, 15, 0] + Self.large[..<3000]))
      pair.pump()
      stream.send(raw: .init(Array(Self.large[3000..<(15 << 8)])))
      stream.send(Self.large)
      pair.pump()
      #expect(pair.server.requests[40].handler.messages.count == 2)
    }
  }

  @Test("stop taking turns once the crowd has gone, and begin again with the next")
  func again() async {
    await #expect(processExitsWith: .success) {
      let pair = Self.connect()
      let lasting = try pair.open().stream
      for _ in 0..<3 {
        let stalled = try Self.stall(40, on: pair)
        pair.server.session.trim()
        #expect(pair.server.session.flow.takesTurns)
        for stream in stalled { stream.reset(.cancel) }
        pair.pump()
        pair.server.session.trim()
        #expect(!pair.server.session.flow.takesTurns)
        for _ in 0..<10 { lasting.send(Self.large) }
        pair.pump()
      }
      #expect(pair.server.requests[0].handler.messages.count == 30)
    }
  }

  @Test("can send only 1 MiB before they hear of turns, and 8 MiB on a connection that has been used")
  func window() {
    var window = ConnectionWindow(forClientUpTo: 64 << 20)
    var sizes = [window.bytes]
    for _ in 0..<1000 where window.grow(afterReceiving: 16 << 10) { sizes.append(window.bytes) }
    #expect(sizes == [1 << 20, 2 << 20, 4 << 20, 8 << 20])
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
