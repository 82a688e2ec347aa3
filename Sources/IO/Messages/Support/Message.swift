public import Bytes

/// A protobuf message as a Swift value.
///
/// Generated for every message in the `.proto` files. Encoded and decoded by protobuf-c.
public protocol Message: Hashable, Sendable {
  /// Creates a message with default values.
  init()
  /// The message's full name, such as `newswire.v1.ProduceRequest`.
  static var messageName: String { get }
  /// Decodes a message.
  ///
  /// Rejects any malformed input, strings that are not UTF-8 or contain a NUL, and repeated occurrences of a singular
  /// sub-message. Skips unknown fields. The payload (field 1000) refers to `bytes` instead of being copied.
  init(decoding bytes: ByteSlice) throws(MessageError)
  /// Like `init(decoding:)`, but reuses this message's memory where the new one has the same shape.
  ///
  /// Returns an upper estimate of the bytes that the message takes apart from its payload. That can be a hundred times
  /// its encoded size.
  @discardableResult
  mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int
  /// Encodes the message. The payload is not copied.
  func encoded() -> EncodedMessage
  /// The contents of field 1000.
  var wirePayload: Payload { get set }
}

extension Message {
  /// Always empty, for messages without that field.
  public var wirePayload: Payload {
    get { .none }
    set {}
  }

  /// Decodes a message.
  public init(decoding bytes: [UInt8]) throws(MessageError) {
    try self.init(decoding: ByteSlice(bytes))
  }

  /// Decodes the fields before the payload from the first bytes of a message, and finds where the payload's contents
  /// start. Nil if the bytes do not reach that far or are malformed.
  public static func head(of bytes: UnsafeRawBufferPointer) -> (head: Self, payloadStart: Int)? {
    guard let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return nil }
    var reader = WireReader(start, start + bytes.count)
    while case let count = reader.position - start, let (field, wireType) = reader.tag() {
      if field == MessageSchema.payloadField, wireType == 2 {
        let before = ByteSlice(copying: UnsafeRawBufferPointer(rebasing: bytes[..<count]))
        guard reader.varint(bytesMax: 5) != nil, let head = try? Self(decoding: before) else { return nil }
        return (head, reader.position - start)
      }
      guard reader.skip(wireType: wireType) else { return nil }
    }
    return nil
  }

  /// The encoded message in one piece. Its payload must not be in a file.
  public var serialized: [UInt8] {
    let encoded = encoded()
    guard let payload = encoded.payload.slices else { preconditionFailure("the payload lies in a file") }
    return encoded.head.array + payload.flatMap(\.array)
  }
}

/// An encoded message: `head`, followed by the bytes of `payload`.
public struct EncodedMessage: Sendable {
  /// Everything except the payload's contents. Ends with the payload's tag and length.
  public var head: ByteSlice
  /// The contents of field 1000, not copied.
  public var payload: Payload

  /// Creates an encoded message from its parts.
  public init(head: ByteSlice, payload: Payload = .none) {
    self.head = head
    self.payload = payload
  }

  /// The total size in bytes.
  public var count: Int { head.count + payload.count }
}

/// A message that cannot be decoded.
public struct MessageError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What is wrong, including the names of the message and the field.
  public let message: String

  /// Creates an error with the given message.
  public init(message: String) {
    self.message = message
  }

  /// The same as `message`.
  public var description: String { message }
}

/// Whether each side of a call sends one message or a stream.
public enum CallKind: Hashable, Sendable {
  /// One request, one response.
  case unary
  /// Many requests, one response.
  case clientStreaming
  /// One request, many responses.
  case serverStreaming
  /// Many requests, many responses.
  case bidirectional
}

/// A method of a service, with its path and message types.
public struct Method<Request: Message, Response: Message>: Sendable {
  /// The HTTP/2 path, such as `/newswire.v1.Broker/Produce`.
  public let path: String
  /// Whether each side sends one message or a stream.
  public let kind: CallKind

  /// Creates a method.
  public init(path: String, kind: CallKind) {
    self.path = path
    self.kind = kind
  }
}
