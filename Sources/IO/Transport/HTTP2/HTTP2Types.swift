import Bytes
import Model

/// This process's side of a connection.
enum HTTP2Role: Sendable {
  case server, client
}

/// The limits of a connection.
struct HTTP2Limits: Sendable {
  /// The maximum number of streams that the peer may have open.
  var streamsMax = 1000
  /// The flow-control window of a stream in bytes.
  var streamWindowBytes = 4 << 20
  /// The flow-control window of the connection in bytes. A server gives less to clients; see `ConnectionWindow`.
  var connectionWindowBytes = 64 << 20
  /// The maximum size of a received frame.
  var frameBytesMax = 1 << 20
  /// The maximum size of a sent DATA frame, if the peer allows it. It must fit into the buffer that `fill` gets.
  var dataFrameBytesMax = 256 << 10
  /// The maximum size of a header list, as defined by HTTP/2.
  var headerListBytesMax = 16 << 10
  /// The maximum size of a message, both compressed and decompressed.
  var messageBytesMax = 4 << 20
  /// Whether messages are subject to the process's budget for received data. False if the peer limits itself.
  var usesMemoryBudget = true
  /// The number of queued bytes above which a stream is not writable.
  var writableMarkBytes = 512 << 10
  /// Rate limits for frames that cost this side more than the peer.
  var abuse = AbuseLimits()
}

/// Why a stream has ended.
enum StreamEnd: Hashable, Sendable {
  /// Both sides completed it.
  case finished
  /// One side reset it with this HTTP/2 error code.
  case reset(code: UInt32)
  /// The peer has certainly not processed it, so the call can be retried elsewhere. Contains the reason.
  case unprocessed(String)
  /// The connection broke or was closed. Contains the reason.
  case connectionLost(String)
}

/// Why a message was refused.
enum MessageRefusal: Hashable, Sendable {
  /// Its announced size exceeds the limit.
  case tooLarge(announced: Int, limit: Int)
  /// The process's budget for received data is used up.
  case overBudget(announced: Int)
  /// It is not framed as a gRPC message. Contains the reason.
  case malformed(String)
}

/// Receives a stream's events, on the connection's loop while data is being received or sent.
protocol HTTP2StreamHandler: AnyObject {
  /// Client: the response's headers have arrived. Not called for interim ones (1xx).
  func headersReceived(_ headers: HeaderBlock)
  /// A large message begins with these bytes. Returns the position within a memory page at which it should start; nil
  /// if that does not matter.
  func pageOffset(forMessageStarting bytes: UnsafeRawBufferPointer) -> Int?
  /// A complete message has arrived. More follow unless receiving is paused.
  func messageReceived(_ message: ByteSlice, isCompressed: Bool)
  /// A message was refused. Only `streamClosed` follows.
  func messageRefused(_ refusal: MessageRefusal)
  /// Client: the trailers have arrived.
  func trailersReceived(_ trailers: HeaderBlock)
  /// The peer has ended its side.
  func endReceived()
  /// More may be sent.
  func writable()
  /// The stream has ended. Always called exactly once per stream, as the last event.
  func streamClosed(_ end: StreamEnd)
}

extension HTTP2StreamHandler {
  func pageOffset(forMessageStarting bytes: UnsafeRawBufferPointer) -> Int? { nil }
}

/// The owner of a session: transfers its data and receives events that concern the whole connection.
protocol HTTP2SessionDelegate: AnyObject {
  /// There is output for `fill` to write. This is not said again until `fill` has been called.
  func sessionNeedsFlush()
  /// Server: a request's headers are complete. Must set the stream's handler.
  func requestReceived(_ stream: HTTP2Stream, headers: HeaderBlock)
  /// Client: a stream has ended. `openStreams` is already updated.
  func streamEnded()
  /// The peer's SETTINGS have arrived.
  func settingsReceived()
  /// The peer answered a ping.
  func pingAnswered(_ opaque: UInt64)
  /// The peer accepts no streams above `lastStreamID`.
  func goAwayReceived(lastStreamID: Int32, debugText: String)
}
