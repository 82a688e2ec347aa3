public import Model

/// The outcome of a gRPC call: a code, a message for people and details for programs.
///
/// Thrown when a call fails. Only `ok` means success.
public struct Status: Error, Hashable, Sendable {
  /// The status code.
  public var code: StatusCode
  /// What happened, for people. Can be any text, because it is percent-encoded in the header.
  public var message: String
  /// A serialized `google.rpc.Status` for the header `grpc-status-details-bin`; may be empty.
  public var details: [UInt8]
  /// The metadata sent with the status.
  public var trailers: Metadata
  /// True if the server has certainly not processed the call, so that it can be retried safely. Not sent to the peer.
  public internal(set) var isUnprocessed = false
  /// True if the peer could not finish an answer that it had begun, so that there was no way to tell why. Not sent.
  private var isBrokenOff = false

  /// Success.
  public static let ok = Status(.ok, "")

  /// Creates a status. `message` should say what happened and where.
  public init(_ code: StatusCode, _ message: String, details: [UInt8] = [], trailers: Metadata = Metadata()) {
    self.code = code
    self.message = message
    self.details = details
    self.trailers = trailers
  }

  /// The status for a call that only reads. If its answer was broken off, another call gets the rest or the reason.
  public var ofReading: Status { isBrokenOff ? Status(.unavailable, message) : self }
}

extension Status: CustomStringConvertible {
  /// The code and the message.
  public var description: String { message.isEmpty ? "\(code)" : "\(code): \(message)" }
}

extension Status {
  /// Creates a status from its number in the header. Numbers unknown to gRPC become `unknown`.
  init(wireCode: Int, message: String) {
    self.init(StatusCode(rawValue: wireCode) ?? .unknown, message)
  }

  /// Creates a status from the HTTP status of a response without `grpc-status`, which did not come from a gRPC server.
  init(httpStatus: Int) {
    let code: StatusCode =
      switch httpStatus {
      case 400, 431: .internal
      case 401: .unauthenticated
      case 403: .permissionDenied
      case 404: .unimplemented
      case 429, 502, 503, 504: .unavailable
      default: .unknown
      }
    self.init(code, "the server answered with HTTP status \(httpStatus) instead of a gRPC status")
  }

  /// Creates a status from the HTTP/2 error code with which the peer reset the stream.
  init(resetCode: UInt32) {
    let (code, meaning): (StatusCode, String) =
      switch HTTP2ErrorCode(rawValue: resetCode) {
      case .refusedStream: (.unavailable, "the peer refused the stream before processing it")
      case .cancel: (.cancelled, "the peer cancelled the call")
      case .enhanceYourCalm: (.resourceExhausted, "the peer asks for less load (ENHANCE_YOUR_CALM)")
      case .inadequateSecurity: (.permissionDenied, "the peer considers the connection insecure")
      case .http11Required: (.unknown, "the peer wants HTTP/1.1")
      case .some(let known): (.internal, "the peer reset the stream (\(known))")
      case nil: (.internal, "the peer reset the stream (code \(resetCode))")
      }
    self.init(code, meaning)
    isBrokenOff = resetCode == HTTP2ErrorCode.internalError.rawValue
  }
}

/// The error codes of HTTP/2 (RFC 9113, section 7).
enum HTTP2ErrorCode: UInt32, Sendable {
  case noError, protocolError, internalError, flowControlError, settingsTimeout, streamClosed, frameSizeError
  case refusedStream, cancel, compressionError, connectError, enhanceYourCalm, inadequateSecurity, http11Required
}
