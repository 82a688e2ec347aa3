import Model
import Runtime

/// A connection of the server. Creates a call for each stream. Belongs to its loop.
final class ServerConnection: HTTP2ConnectionOwner {
  let router: Router
  private(set) var facts: ConnectionInfo
  let server: ServerLoop
  /// The trailers of the last successful call, because most calls have the same.
  private var latestTrailers: (metadata: Metadata, block: HeaderBlock)?
  let deadlines: CallDeadlines
  private(set) lazy var tasks = CallTasks(facts.loop, isOfNode: facts.peer?.node != nil)
  /// The messages that wait for the loop's `Inflater`.
  private(set) lazy var inflations = Turns(atOnce: 1)

  init(server: ServerLoop, router: Router, facts: ConnectionInfo) {
    self.server = server
    self.router = router
    self.facts = facts
    deadlines = CallDeadlines(facts.loop)
  }

  func connectionReady(_ connection: HTTP2Connection) {
    let isNode = connection.peer?.node != nil
    facts = ConnectionInfo(
      loop: facts.loop, remoteAddress: facts.remoteAddress, peer: connection.peer, node: facts.node,
      pausable: isNode ? nil : (LoopBound(server, on: facts.loop), ObjectIdentifier(connection)))
    if isNode { connection.session.trustPeer() }
  }

  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock, on connection: HTTP2Connection) {
    if let call = stream.handler as? ServerCall { return call.begin(headers) }
    let call = ServerCall(stream: stream, connection: self)
    stream.handler = call
    call.begin(headers)
  }

  /// The trailers of a successful call with `metadata`. Must not be modified.
  func trailers(_ metadata: Metadata) -> HeaderBlock {
    if latestTrailers?.metadata == metadata, let block = latestTrailers?.block { return block }
    let block = HeaderBlock()
    block.append(Status(.ok, "", trailers: metadata))
    latestTrailers = (metadata, block)
    return block
  }

  func largeRequestIsArriving(on connection: HTTP2Connection) {
    server.readPauses.largeRequestIsArriving(on: connection)
  }

  func settingsChanged(_ connection: HTTP2Connection) {}
  func goAwayReceived(_ connection: HTTP2Connection, debugText: String) {}

  func connectionClosed(_ connection: HTTP2Connection, reason: String, wasReady: Bool) {
    deadlines.stop()
    server.connectionClosed(connection, reason: reason, wasReady: wasReady)
  }
}
