/// The limits and timeouts of a server. The defaults suit the cluster's services.
public struct ServerOptions: Sendable {
  /// This node's name in refusals; nil to omit it.
  public var node: String?
  /// The maximum size of a request message. Larger ones are refused with `RESOURCE_EXHAUSTED`.
  public var messageBytesMax = 4 << 20
  /// The maximum size of the request headers, as defined by HTTP/2.
  public var headerListBytesMax = 16 << 10
  /// The maximum number of concurrent calls per connection.
  public var streamsMax = 1000
  /// The flow-control window of a call in bytes.
  public var streamWindowBytes = 4 << 20
  /// The flow-control window of a node's connection in bytes. A client's grows from 1 to 8 MiB, but no further than this.
  public var connectionWindowBytes = 64 << 20
  /// The number of queued response bytes above which a call is not writable.
  public var writableMarkBytes = 512 << 10
  /// The maximum number of connections over all loops. Any more are closed immediately.
  public var connectionsMax = 10_000
  /// The process's budget for received data in bytes. Large messages that exceed it are refused.
  public var receivedBytesMax = 256 << 20
  /// How long the TLS and HTTP/2 handshakes may take.
  public var handshakeTimeout: Duration = .seconds(10)
  /// How long a connection may be silent before it is pinged.
  public var keepaliveIdle: Duration = .seconds(30)
  /// How long to wait for an answer before closing the connection.
  public var keepaliveTimeout: Duration = .seconds(20)

  /// Creates the default options.
  public init() {}

  var connection: HTTP2ConnectionOptions {
    var limits = HTTP2Limits()
    limits.streamsMax = streamsMax
    limits.streamWindowBytes = streamWindowBytes
    limits.connectionWindowBytes = connectionWindowBytes
    limits.headerListBytesMax = headerListBytesMax
    limits.messageBytesMax = messageBytesMax
    limits.writableMarkBytes = writableMarkBytes
    return HTTP2ConnectionOptions(
      limits: limits, keepalive: KeepaliveTimes(idle: keepaliveIdle, timeout: keepaliveTimeout),
      handshakeTimeout: handshakeTimeout)
  }
}

/// A problem with a connection that an operator may want to know about.
public struct ConnectionReport: Hashable, Sendable {
  /// The kind of problem.
  public enum Kind: Hashable, Sendable {
    /// The connection failed before its first call, because of TLS, certificates, the protocol or a timeout.
    case handshakeFailed
    /// The peer violated HTTP/2 or exceeded a rate limit.
    case protocolViolated
    /// The maximum number of connections has been reached.
    case overLimit
  }

  /// The kind of problem.
  public let kind: Kind
  /// The peer's address.
  public let remoteAddress: String
  /// The reason, for people.
  public let reason: String
}
