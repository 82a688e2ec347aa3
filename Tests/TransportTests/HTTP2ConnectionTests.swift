import Model
import Runtime
import Testing

@testable import Transport

/// A link whose other end never sends anything.
private final class SilentLink: ByteLink {
  weak var delegate: (any TCPSocketDelegate)?
  var onReading: (Bool) -> Void = { _ in }
  var onWrite: ([UInt8]) -> Void = { _ in }
  private let loop: EventLoop

  init(_ loop: EventLoop) { self.loop = loop }

  /// Starts a server's connection over this link.
  func connect(
    _ options: HTTP2ConnectionOptions, receiving bytes: [UInt8], _ journal: Journal
  ) throws -> HTTP2Connection {
    let owner = SilentOwner(journal)
    let connection = try HTTP2Connection(
      link: self, remoteAddress: "nowhere", loop: loop, tls: nil, role: .server, options: options, owner: owner)
    delegate = connection.socketDelegate
    owner.connection = connection
    connection.start()
    receive(bytes)
    return connection
  }

  func receive(_ bytes: [UInt8]) {
    var bytes = bytes
    bytes.withUnsafeMutableBytes { delegate?.received($0) }
  }

  func startReading() { onReading(true) }
  func stopReading() { onReading(false) }
  func tryWrite(_ bytes: UnsafeRawBufferPointer) -> WriteResult {
    onWrite(Array(bytes))
    return .wrote(bytes.count)
  }
  func write(owned base: UnsafeMutableRawPointer, range: Range<Int>, done: @escaping (Bool) -> Void) { done(true) }
  func close() {
    let link = LoopBound(self, on: loop)
    loop.execute { link.value.delegate?.closed(nil) }
  }
}

private final class SilentOwner: HTTP2ConnectionOwner {
  private let journal: Journal
  var connection: HTTP2Connection?

  init(_ journal: Journal) { self.journal = journal }

  func connectionReady(_ connection: HTTP2Connection) { journal.add("ready") }
  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock, on connection: HTTP2Connection) {}
  func settingsChanged(_ connection: HTTP2Connection) {}
  func goAwayReceived(_ connection: HTTP2Connection, debugText: String) {}
  func connectionClosed(_ connection: HTTP2Connection, reason: String, wasReady: Bool) {
    journal.add("closed: \(reason)")
    self.connection = nil
  }
}

@Suite("an HTTP/2 connection")
struct HTTP2ConnectionTests {
  /// Runs a connection that receives `bytes` and then nothing more, and returns what happened.
  private func silence(
    after bytes: [UInt8], _ change: @escaping @Sendable (inout HTTP2ConnectionOptions) -> Void = { _ in },
    then act: @escaping @Sendable (HTTP2Connection, SilentLink, Journal) -> Void = { _, _, _ in }
  ) async throws -> Journal {
    let journal = Journal()
    let group = try EventLoopGroup(count: 1, name: "silence")
    defer { group.stop() }
    let loop = group.loops[0]
    try await LoopBound((), on: loop).run { _ in
      var options = HTTP2ConnectionOptions()
      change(&options)
      let link = SilentLink(loop)
      act(try link.connect(options, receiving: bytes, journal), link, journal)
    }
    for _ in 0..<6000 where !journal.all.contains(where: { $0.hasPrefix("closed") }) {
      try await Task.sleep(for: .milliseconds(10))
    }
    return journal
  }

  @Test("gives up on a peer that does not answer a ping")
  func keepalive() async throws {
    let journal = try await silence(after: RawFrame.preface + RawFrame.settings) {
      $0.keepalive = KeepaliveTimes(idle: .milliseconds(30), timeout: .milliseconds(30))
    }
    #expect(journal.all == ["ready", "closed: no answer to a ping within 30 ms"])
  }

  @Test("does not expect the answer to a ping while it reads nothing")
  func keepaliveInPause() async throws {
    let journal = try await silence(after: RawFrame.preface + RawFrame.settings) {
      $0.keepalive = KeepaliveTimes(idle: .milliseconds(30), timeout: .milliseconds(30))
    } then: { connection, link, journal in
      link.onReading = { journal.add($0 ? "reads" : "pauses") }
      ReadPauses(connection.loop, pauseMax: .milliseconds(300)).pause(connection) { true }
    }
    #expect(journal.all == ["ready", "pauses", "reads", "closed: no answer to a ping within 30 ms"])
  }

  @Test("a pause ends when it is not needed, or else after a while and for some time", arguments: [false, true])
  func pauses(isNeeded: Bool) async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, link, journal in
        let pauses = ReadPauses(connection.loop, pauseMax: .milliseconds(50))
        link.onReading = { isReading in
          journal.add(isReading ? "reads" : "pauses")
          guard isReading else { return }
          _ = connection.pauseReading()
          connection.close("done")
        }
        for _ in 0..<2 { pauses.pause(connection) { isNeeded } }
      })
    #expect(journal.all == ["ready", "pauses", "reads"] + (isNeeded ? [] : ["pauses"]) + ["closed: done"])
  }

  @Test(
    "while memory is short, a pause lasts three times as long, and only such a one keeps off the next",
    arguments: [false, true])
  func pausesForMemory(isMemoryShort: Bool) async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, link, journal in
        let (loop, began) = (connection.loop, connection.loop.now)
        let pauses = ReadPauses(loop, pauseMax: .milliseconds(50)) { isMemoryShort }
        link.onReading = { isReading in
          guard isReading else { return }
          #expect(loop.now - began >= .milliseconds(isMemoryShort ? 150 : 50))
          // A stalled machine can take any pause to its very end.
          let isLongest = loop.now - began >= .milliseconds(150)
          #expect(connection.pauseReading(isUrgent: true) == !isLongest)
          connection.close("done")
        }
        pauses.pause(connection) { true }
      })
    #expect(journal.all == ["ready", "closed: done"])
  }

  @Test("does not take the timeouts of a pause for an attack")
  func resetsAfterPause() async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, link, _ in
        ReadPauses(connection.loop, pauseMax: .milliseconds(300)).pause(connection) { true }
        link.onReading = { isReading in
          guard isReading else { return }
          link.receive((0..<3000).flatMap(RawFrame.requestAndReset))
          connection.close("done")
        }
      })
    #expect(journal.all == ["ready", "closed: done"])
  }

  @Test("a pause lasts while any of its reasons holds")
  func severalReasons() async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, link, journal in
        let pauses = ReadPauses(connection.loop, pauseMax: .seconds(60))
        link.onReading = { if $0 { connection.close("reads") } }
        pauses.pause(connection) { false }
        pauses.pause(connection) {
          journal.add("asked")
          return journal.all.count < 4
        }
      })
    #expect(journal.all == ["ready", "asked", "asked", "asked", "closed: reads"])
  }

  @Test("is paused for a large request only while those have to wait")
  func largeRequests() async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, link, journal in
        let pauses = ReadPauses(connection.loop, pauseMax: .seconds(60))
        link.onReading = { if $0 { connection.close("reads") } else { journal.add("pauses") } }
        pauses.largeRequestIsArriving(on: connection)
        journal.add("no room")
        pauses.pauseLargeRequests {
          journal.add("asked")
          return journal.all.count < 5
        }
        pauses.largeRequestIsArriving(on: connection)
      })
    #expect(journal.all == ["ready", "no room", "pauses", "asked", "asked", "closed: reads"])
  }

  @Test("has its turn until a large request is complete, and holds up others only for a while")
  func turns() async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, _, journal in
        let budget = MemoryBudget(bytesMax: 8 << 20)
        var turns = ConnectionTurns { _ in budget }
        func giveAll(of bytes: Int = 1 << 20, at time: Duration) {
          turns.beginRound(at: Instant(0) + time)
          journal.add(
            "\((0..<50).count { _ in turns.give(to: connection, requestBytes: bytes, at: Instant(0) + time) })")
        }
        giveAll(at: .zero)
        giveAll(at: .milliseconds(49))
        giveAll(at: .milliseconds(50))
        connection.session.largeMessageEnded()
        giveAll(at: .milliseconds(50))
        giveAll(of: 1, at: .seconds(1))
        giveAll(of: 9 << 20, at: .seconds(2))
        connection.close("done")
      })
    #expect(journal.all == ["ready", "8", "0", "8", "8", "32", "1", "closed: done"])
  }

  @Test("does not overtake one that has been refused, although there is room for its own request")
  func turnsInOrder() async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, _, journal in
        let budget = MemoryBudget(bytesMax: 4 << 20)
        var turns = ConnectionTurns { _ in budget }
        for megabytes in [[2, 3, 1], [1]] {
          turns.beginRound(at: Instant(0))
          journal.add("\(megabytes.map { turns.give(to: connection, requestBytes: $0 << 20, at: Instant(0)) })")
        }
        connection.close("done")
      })
    #expect(journal.all == ["ready", "[true, false, false]", "[true]", "closed: done"])
  }

  /// How many turns of 1 MiB a connection gets at once when it is new, and then as a fast sender, with room for four.
  private func turnsAsNewAndFast(roomOfOthers: Int) async throws -> [Int] {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, _, journal in
        let (others, fast) = (MemoryBudget(bytesMax: roomOfOthers), MemoryBudget(bytesMax: 4 << 20))
        var turns = ConnectionTurns { $0 == .fast ? fast : others }
        for _ in 0..<2 {
          journal.add("\((0..<50).count { _ in turns.give(to: connection, requestBytes: 1 << 20, at: Instant(0)) })")
          connection.session.largeMessageEnded()
          turns.beginRound(at: Instant(0) + .milliseconds(1))
        }
        connection.close("done")
      })
    return journal.all.compactMap { Int($0) }
  }

  @Test("finds room among fast senders after a short turn, while others have none")
  func fastTurns() async throws { #expect(try await turnsAsNewAndFast(roomOfOthers: 0) == [1, 4]) }

  @Test("takes its turn alone once the requests that are arriving would fill the memory, unless it is fast")
  func crowdedTurns() async {
    await #expect(processExitsWith: .success) {
      MemoryBudget.announced.add(128 << 20)
      let counts = try await Self().turnsAsNewAndFast(roomOfOthers: 4 << 20)
      #expect(counts == [1, 4])
    }
  }

  @Test("takes its turn alone once half of the memory is in use, even if it is fast")
  func turnsWithLittleMemory() async {
    await #expect(processExitsWith: .success) {
      MemoryBudget.received.add(129 << 20)
      let counts = try await Self().turnsAsNewAndFast(roomOfOthers: 4 << 20)
      #expect(counts == [1, 1])
    }
  }

  /// After how many milliseconds a turn that does not end lets the next one begin.
  private func patience() async throws -> [Int] {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, _, journal in
        let budget = MemoryBudget(bytesMax: 0)
        var turns = ConnectionTurns { _ in budget }
        let given = (0...1000).filter {
          turns.beginRound(at: Instant(0) + .milliseconds($0))
          return turns.give(to: connection, requestBytes: 1 << 20, at: Instant(0) + .milliseconds($0))
        }
        for time in given.dropFirst().prefix(1) { journal.add("\(time)") }
        connection.close("done")
      })
    return journal.all.compactMap { Int($0) }
  }

  @Test("holds up the next one for longer as the memory runs out")
  func patienceWithLittleMemory() async {
    await #expect(processExitsWith: .success) {
      var waits: [Int] = []
      for _ in 0..<3 {
        MemoryBudget.received.add(65 << 20)
        waits += try await Self().patience()
      }
      #expect(waits == [50, 250, 1000])
    }
  }

  @Test(
    "counts as fast while its turns are short on average",
    arguments: [
      ([], SenderPace.unknown), ([1], .fast), ([25], .slow),
      // A stall of the machine, and a link that has become slow.
      (Array(repeating: 1, count: 100) + [1000], .fast), (Array(repeating: 1, count: 100) + [250, 250, 250], .slow),
      // Requests that have arrived while it waited, and a link that has become fast.
      ([250, 1, 1, 1], .slow), (Array(repeating: 250, count: 100) + Array(repeating: 1, count: 21), .fast),
    ] as [([Int], SenderPace)])
  func pace(milliseconds: [Int], expected: SenderPace) {
    var history = TurnHistory()
    for length in milliseconds { history.add(.milliseconds(length)) }
    #expect(history.pace == expected)
  }

  @Test("pings its peer during a pause, as it cannot answer the peer's pings")
  func pingsInPause() async throws {
    let journal = try await silence(
      after: RawFrame.preface + RawFrame.settings,
      then: { connection, link, _ in
        link.onWrite = { if $0.starts(with: [0, 0, 8, 6, 0]) { connection.close("pinged") } }
        ReadPauses(connection.loop).pause(connection) { true }
      })
    #expect(journal.all == ["ready", "closed: pinged"])
  }

  @Test("gives up on a peer that begins, but never sends its settings")
  func handshake() async throws {
    let journal = try await silence(after: Array(RawFrame.preface.prefix(10))) {
      $0.handshakeTimeout = .milliseconds(30)
    }
    #expect(journal.all == ["closed: the handshake was not done within 30 ms"])
  }
}
