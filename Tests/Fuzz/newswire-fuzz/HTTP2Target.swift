import Bytes
import Model

@testable import Transport

/// Interprets bytes as the output of a peer. The first byte selects server or client and whether memory is short, the
/// second how the input is split. Afterwards, nothing may be left in the budgets for memory.
func fuzzHTTP2(_ bytes: UnsafeRawBufferPointer) {
  guard let (role, behindRole) = choice(bytes), let (cut, rest) = choice(behindRole) else { return }
  withMemory(short: role & 4 != 0) { connect(role, rest, pieces: cut + 1) }
  guard [MemoryBudget.received, .announced, .queued].allSatisfy({ $0.heldBytes == 0 }) else {
    fatalError("a closed connection still counts as holding memory")
  }
}

private func withMemory<Outcome>(short isShort: Bool, _ body: () -> Outcome) -> Outcome {
  let bytes = isShort ? 100 << 20 : 0
  MemoryBudget.received.addPressure(bytes)
  defer { MemoryBudget.received.addPressure(-bytes) }
  return body()
}

private func connect(_ role: Int, _ input: UnsafeRawBufferPointer, pieces: Int) {
  let end = ConnectionEnd(role % 2 == 0 ? .server : .client)
  if role % 2 == 1 {
    for path in ["/a/b", "/c/d"] { _ = end.session.openStream(.request(path), handler: AnsweredCall()) }
  }
  // Prepends the preface that a server expects; otherwise the fuzzer would have to guess 24 bytes.
  let preface: [UInt8] = role & 3 == 0 ? Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) : []
  _ = end.take(preface + input, pieces: pieces)
  end.session.close("the input is over")
}

/// One end of a connection without a socket. By default, a server echoes requests.
final class ConnectionEnd: HTTP2SessionDelegate {
  private(set) var session: HTTP2Session!
  var onRequest: ((HTTP2Stream, HeaderBlock) -> Void)?
  private var echoes: [Echo] = []
  private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 128 << 10, alignment: 16)
  private var time: Int64 = 0

  init(_ role: HTTP2Role) {
    var limits = HTTP2Limits()
    limits.dataFrameBytesMax = 16 << 10
    session = HTTP2Session(role: role, limits: limits, delegate: self)
  }

  deinit { buffer.deallocate() }

  /// Passes bytes to the session in pieces, and returns its output.
  func take(_ bytes: [UInt8], pieces: Int = .max) -> [UInt8] {
    var said = output()
    bytes.withUnsafeBytes { all in
      var rest = all[...]
      while !rest.isEmpty {
        var piece = UnsafeRawBufferPointer(rebasing: rest.prefix(pieces))
        if let place = session.placeForData {
          piece = UnsafeRawBufferPointer(rebasing: piece.prefix(place.count))
          place.copyMemory(from: piece)
          piece = UnsafeRawBufferPointer(rebasing: place[..<piece.count])
        }
        rest = rest.dropFirst(piece.count)
        time += 1_000_000
        let goesOn = session.receive(piece, at: Instant(time))
        if time.isMultiple(of: 32_000_000) { endWaits() }
        said += output()
        guard goesOn else { break }
      }
    }
    return said
  }

  /// Does what a server's timers would do for streams that wait.
  private func endWaits() {
    if session.flow.needsTurn { session.beginTurn() }
    if session.flow.checkProgress(isReading: true) { session.flow.pingAnswered() }
    for echo in echoes { echo.writable() }
  }

  private func output() -> [UInt8] {
    var all: [UInt8] = []
    while true {
      let count = session.fill(buffer)
      guard count > 0 else { return all }
      all += buffer[..<count]
    }
  }

  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock) {
    if let onRequest { return onRequest(stream, headers) }
    echoes.append(Echo(stream))
    stream.handler = echoes.last
    for index in 0..<headers.count { _ = headers[index].name.count + headers[index].value.count }
  }

  func sessionNeedsFlush() {}
  func streamEnded() {}
  func settingsReceived() {}
  func pingAnswered(_ opaque: UInt64) {}
  func goAwayReceived(lastStreamID: Int32, debugText: String) {}
}

extension HeaderBlock {
  /// The headers of a gRPC request.
  static func request(_ path: String) -> HeaderBlock {
    let block = HeaderBlock()
    for (name, value) in [
      (":method", "POST"), (":scheme", "https"), (":authority", "localhost"), (":path", path),
      ("content-type", "application/grpc"), ("te", "trailers"),
    ] { block.append(name, value) }
    return block
  }
}

/// A client call that reads any answer.
final class AnsweredCall: HTTP2StreamHandler {
  private var reader = ResponseParser()
  private(set) var isClosed = false

  func headersReceived(_ headers: HeaderBlock) { try? reader.headers(headers) }
  func messageReceived(_ message: ByteSlice, isCompressed: Bool) {
    _ = try? reader.message(message, isCompressed: isCompressed, bytesMax: 1 << 16)
  }
  func messageRefused(_ refusal: MessageRefusal) {}
  func trailersReceived(_ trailers: HeaderBlock) { _ = reader.trailers(trailers) }
  func endReceived() { _ = reader.end.refusal }
  func writable() {}
  func streamClosed(_ end: StreamEnd) {
    guard !isClosed else { fatalError("a stream was closed twice") }
    isClosed = true
  }
}

/// Echoes every message, with occasional pauses.
private final class Echo: HTTP2StreamHandler {
  private unowned let stream: HTTP2Stream
  private var count = 0
  private var isClosed = false

  init(_ stream: HTTP2Stream) { self.stream = stream }

  func headersReceived(_ headers: HeaderBlock) {}
  func messageReceived(_ message: ByteSlice, isCompressed: Bool) {
    if count == 0 { stream.send(headers: StaticHeaders.answer) }
    count += 1
    stream.send(message: message, payload: .none, isCompressed: isCompressed)
    if count % 3 == 1 { stream.pauseReceiving() } else { stream.resumeReceiving() }
  }
  func messageRefused(_ refusal: MessageRefusal) { stream.reset(.cancel) }
  func trailersReceived(_ trailers: HeaderBlock) {}
  func endReceived() {
    if count == 0 { stream.send(headers: StaticHeaders.answer) }
    stream.finishOK()
  }
  func writable() { if !isClosed { stream.resumeReceiving() } }
  func streamClosed(_ end: StreamEnd) { isClosed = true }
}

func http2Seeds() -> [[UInt8]] {
  let small = conversation(sending: [[0, 0, 0, 0, 2, 1, 2], [0, 0, 0, 0, 1, 3]])
  // The first parts of both streams arrive before the second ones.
  let large = withMemory(short: true) {
    conversation(sending: [[0, 0, 0, 0x14, 0] + Array(repeating: 7, count: 3000), Array(repeating: 8, count: 2120)])
  }
  return [
    [0, 255] + small.toServer.dropFirst(24), [2, 7] + small.toServer, [1, 255] + small.toClient,
    [1, 0] + small.toClient, [2, 255] + large.toServer, [6, 255] + large.toServer, [6, 40] + large.toServer,
    [1, 255] + large.toClient,
  ]
}

/// Both directions of two calls between a client and a server of this program.
private func conversation(sending parts: [[UInt8]]) -> (toServer: [UInt8], toClient: [UInt8]) {
  let (client, server) = (ConnectionEnd(.client), ConnectionEnd(.server))
  var (toServer, toClient): ([UInt8], [UInt8]) = ([], [])
  func talk() {
    var said = client.take([])
    while !said.isEmpty {
      toServer += said
      let answer = server.take(said)
      toClient += answer
      said = client.take(answer)
    }
  }
  let streams = ["/newswire.v1.Broker/Produce", "/a/b"].compactMap {
    client.session.openStream(.request($0), handler: AnsweredCall())
  }
  for part in parts {
    for stream in streams { stream.send(raw: ByteSlice(part)) }
    talk()
  }
  client.session.ping(1)
  streams.first?.finish()
  streams.last?.reset(.cancel)
  talk()
  server.session.refuseNewStreams()
  talk()
  client.session.close("the seed is made")
  server.session.close("the seed is made")
  return (toServer, toClient)
}
