public import Bytes
public import Messages
import Model

/// The options of a channel.
public struct ChannelOptions: Hashable, Sendable {
  /// How long one connection attempt may take, including the TLS and HTTP/2 handshakes.
  public var connectTimeout: Duration = .seconds(20)
  /// The pauses between rounds of connection attempts.
  public var backoff = Backoff()
  /// The name to request and to expect in the server's certificate; nil for the host of the address.
  public var serverNameOverride: String?
  /// The maximum size of a received message in bytes, both compressed and decompressed.
  public var messageBytesMax = 4 << 20
  /// Whether messages are subject to this process's budget for received data. Set this to false if the peer limits
  /// itself.
  public var usesMemoryBudget = true
  /// The flow-control window of a stream in bytes.
  public var streamWindowBytes = 8 << 20
  /// The flow-control window of the connection in bytes.
  public var connectionWindowBytes = 64 << 20
  /// The number of queued bytes above which a stream is not writable.
  public var writableMarkBytes = 512 << 10
  /// How long a connection may be silent before it is pinged.
  public var keepaliveInterval: Duration = .seconds(30)
  /// How long to wait for the answer to a ping.
  public var keepaliveTimeout: Duration = .seconds(10)
  /// The maximum number of calls waiting for a connection or a free stream.
  public var waitingCallsMax = 10_000
  /// How long calls in progress may continue after `close()`.
  public var closeGrace: Duration = .seconds(5)
  /// The first part of the `user-agent` header.
  public var userAgent = "grpc-swift-newswire/1.0"

  /// Creates the default options.
  public init() {}
}

/// Exponential backoff between rounds of connection attempts, with jitter so that clients do not reconnect together.
public struct Backoff: Hashable, Sendable {
  /// The pause after the first failed round.
  public var initial: Duration
  /// The maximum pause, before jitter.
  public var max: Duration
  /// The factor by which each pause is longer than the previous one.
  public var multiplier: Double
  /// The maximum deviation of a pause, as a fraction of it.
  public var jitter: Double

  /// Creates a backoff. The defaults are those of gRPC.
  public init(
    initial: Duration = .seconds(1), max: Duration = .seconds(120), multiplier: Double = 1.6, jitter: Double = 0.2
  ) {
    self.initial = initial
    self.max = max
    self.multiplier = multiplier
    self.jitter = jitter
  }

  /// The pause after `failures` consecutive failed rounds, at least 1.
  func pause(afterFailures failures: Int, using generator: inout some RandomNumberGenerator) -> Duration {
    var seconds = Double(initial.nanoseconds) / 1e9
    let longest = Double(self.max.nanoseconds) / 1e9
    for _ in 1..<Swift.max(failures, 1) where seconds < longest { seconds *= multiplier }
    return .seconds(Swift.min(seconds, longest) * Double.random(in: (1 - jitter)...(1 + jitter), using: &generator))
  }
}

/// The options of a call.
public struct CallOptions: Hashable, Sendable {
  /// How long to wait for the response, which is also sent to the server; nil for no limit.
  public var timeout: Duration?
  /// The request's metadata.
  public var metadata: Metadata
  /// Whether to wait for a connection until the deadline, instead of failing while the server is unreachable.
  public var waitForReady: Bool
  /// Whether to compress requests with gzip.
  public var compress: Bool

  /// Creates options for a call.
  public init(
    timeout: Duration? = nil, metadata: Metadata = Metadata(), waitForReady: Bool = false, compress: Bool = false
  ) {
    self.timeout = timeout
    self.metadata = metadata
    self.waitForReady = waitForReady
    self.compress = compress
  }
}

/// The response of a unary call, with its metadata.
public struct Response<Message: Sendable>: Sendable {
  /// The response message.
  public var message: Message
  /// The metadata sent before the message.
  public var initialMetadata: Metadata
  /// The metadata sent after the message.
  public var trailers: Metadata
  /// Whether the message was compressed.
  public var wasCompressed: Bool

  @usableFromInline
  init(message: Message, initialMetadata: Metadata, trailers: Metadata, wasCompressed: Bool) {
    self.message = message
    self.initialMetadata = initialMetadata
    self.trailers = trailers
    self.wasCompressed = wasCompressed
  }

  /// The response with its message transformed.
  public func map<Other: Sendable>(_ transform: (Message) throws -> Other) rethrows -> Response<Other> {
    Response<Other>(
      message: try transform(message), initialMetadata: initialMetadata, trailers: trailers,
      wasCompressed: wasCompressed)
  }
}

extension Result where Success == Response<ByteSlice>, Failure == Status {
  /// The decoded response. Inlinable, so that it is specialized for the message type.
  @inlinable
  func decoded<Answer: Message>(as _: Answer.Type = Answer.self) -> Result<Response<Answer>, Status> {
    switch self {
    case .success(let response):
      do throws(MessageError) {
        let message = try Answer(decoding: response.message)
        return .success(
          Response<Answer>(
            message: message, initialMetadata: response.initialMetadata, trailers: response.trailers,
            wasCompressed: response.wasCompressed))
      } catch {
        return .failure(Status(unreadable: error))
      }
    case .failure(let status): return .failure(status)
    }
  }
}
