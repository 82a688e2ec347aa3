public import Model
public import Runtime
import Synchronization

/// What a server knows about a connection's peer, shared by all its calls.
final class ConnectionInfo: Sendable {
  let loop: EventLoop
  let remoteAddress: String
  let peer: PeerIdentity?
  let node: String?
  /// Where to find the connection, if it may be paused.
  let pausable: (server: LoopBound<ServerLoop>, connection: ObjectIdentifier)?

  init(
    loop: EventLoop, remoteAddress: String, peer: PeerIdentity?, node: String?,
    pausable: (server: LoopBound<ServerLoop>, connection: ObjectIdentifier)? = nil
  ) {
    self.pausable = pausable
    self.loop = loop
    self.remoteAddress = remoteAddress
    self.peer = peer
    self.node = node
  }
}

/// Information about a call other than its messages. Can be kept and read on any thread.
public struct CallContext: Sendable {
  /// The method's path, such as `/newswire.v1.Broker/Produce`.
  public let path: String
  /// When the caller stops waiting, on the loops' clock; nil if there is no deadline.
  public let deadline: Instant?
  /// The response metadata for async handlers. Callback handlers set it on their call.
  public let answer: ResponseMetadata?
  let facts: ConnectionInfo
  private let headers: HeaderBlock

  init(path: String, deadline: Instant?, facts: ConnectionInfo, headers: HeaderBlock, answer: ResponseMetadata? = nil) {
    self.path = path
    self.deadline = deadline
    self.facts = facts
    self.headers = headers
    self.answer = answer
  }

  /// The caller's identity from its verified certificate; nil if it presented none.
  public var peer: PeerIdentity? { facts.peer }
  /// The caller's address.
  public var remoteAddress: String { facts.remoteAddress }
  /// The loop of the caller's connection.
  public var loop: EventLoop { facts.loop }
  /// This node's name in refusals.
  public var node: String? { facts.node }
  /// False while responses take up too much of the process's memory, perhaps because callers do not read them. New ones
  /// should be small.
  public var hasRoomForLarge: Bool { MemoryBudget.queued.hasRoom(for: 0) }
  /// False while received messages take up half of their memory. The rest is for requests, not for what only passes
  /// through to a caller.
  public var hasRoomToForward: Bool { MemoryPressure.received < .high }
  /// Adds to the memory that counts as used by received messages, for copies that outlive them. Subtracts if negative.
  public static func countAsReceived(_ bytes: Int) { MemoryBudget.received.add(bytes) }
  /// Likewise for memory that has a limit of its own. It slows callers down, but gets no message refused.
  public static func countAsPressure(_ bytes: Int) { MemoryBudget.received.addPressure(bytes) }
  /// Reads nothing from the caller's connection while that `isNeeded`, for at most 10 s, or 30 s while memory is short.
  /// Call it on `loop`. Nodes are not paused, because they act for many callers.
  public func pauseConnection(while isNeeded: @escaping () -> Bool) {
    if let (server, connection) = facts.pausable { server.value.pause(connection, while: isNeeded) }
  }
  /// Likewise pauses every client's connection on `loop` on which a large request begins or continues to arrive.
  public func pauseLargeRequests(while isNeeded: @escaping () -> Bool) {
    facts.pausable?.server.value.readPauses.pauseLargeRequests(while: isNeeded)
  }
  /// While memory is short and the call `holdsMemory`, lets its caller wait before it sends more, and in the end other
  /// callers too. Their requests would be refused otherwise.
  public func pauseWhileMemoryIsShort(and holdsMemory: @escaping () -> Bool) {
    guard MemoryPressure.received >= .high, holdsMemory() else { return }
    pauseConnection { MemoryPressure.received >= .high && holdsMemory() }
    guard MemoryPressure.received == .critical else { return }
    pauseLargeRequests { MemoryPressure.received == .critical && holdsMemory() }
  }
  /// Adds to the memory that counts as used by responses being made, or subtracts if negative.
  public func reserve(_ bytes: Int) { MemoryBudget.queued.add(bytes) }

  /// The caller's metadata. Parsed from the headers on each access.
  public var metadata: Metadata { (try? headers.metadata()) ?? Metadata() }

  /// The first value for `key` in the caller's metadata, as it was sent. The rest is not parsed.
  public func metadata(_ key: String) -> String? { headers.text(key) }

  /// About the memory that the call takes apart from its messages, for as long as anything refers to it.
  public var heldBytes: Int { headers.listBytes + 2 << 10 }

  /// A copy for one part of the call, of which there may be thousands. It cannot add to the response's metadata.
  public var ofPart: CallContext { CallContext(path: path, deadline: deadline, facts: facts, headers: headers) }

  func answering(with answer: ResponseMetadata) -> CallContext {
    CallContext(path: path, deadline: deadline, facts: facts, headers: headers, answer: answer)
  }
}

/// The metadata of a response. Can be set on any thread while the handler runs.
public final class ResponseMetadata: Sendable {
  private let state = Mutex<(initial: Metadata, trailers: Metadata)>((Metadata(), Metadata()))

  init() {}

  /// Sent before the first message. Later changes have no effect.
  public var initial: Metadata {
    get { state.withLock { $0.initial } }
    set { state.withLock { $0.initial = newValue } }
  }

  /// Sent with the status.
  public var trailers: Metadata {
    get { state.withLock { $0.trailers } }
    set { state.withLock { $0.trailers = newValue } }
  }
}

extension HeaderBlock {
  /// The caller's metadata, without fields reserved by the protocol.
  func metadata() throws(Status) -> Metadata {
    var metadata = Metadata()
    // Each part of a joined value becomes an entry of its own, with its name and 32 bytes.
    var growthLeft = 8 << 10
    for index in 0..<count {
      let (field, before) = (self[index], metadata.all.count)
      try metadata.receive(wireName: field.name, wireValue: field.value)
      growthLeft -= max(metadata.all.count - before - 1, 0) * (field.name.count + 32)
      guard growthLeft >= 0 else { throw Status(.resourceExhausted, "the metadata has too many joined values") }
    }
    return metadata
  }

  /// Adds metadata in its encoded form.
  func append(_ metadata: Metadata) {
    for entry in metadata.all { append(entry.key, entry.wireValue) }
  }

  /// Adds a status with its code, message, details and metadata.
  func append(_ status: Status) {
    append("grpc-status", String(status.code.rawValue))
    if !status.message.isEmpty {
      append("grpc-message", PercentEncoding.encode(status.message.cut(toBytes: 2 * Status.messageBytesMax)))
    }
    if !status.details.isEmpty { append("grpc-status-details-bin", Base64.encode(status.details)) }
    append(status.trailers)
  }
}
