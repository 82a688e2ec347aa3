import Bytes
import Messages

/// Decodes the unary requests of a loop. A small one overwrites the one before, so that a series of similar calls
/// allocates nothing. A handler may still keep its request: it is a value.
final class RequestDecoder {
  private final class Latest<Request: Message> {
    var request = Request()
  }

  private static let smallBytesMax = 4 << 10

  private var latest: AnyObject?

  /// Calls `body` with the request.
  func decode<Request: Message>(_ bytes: ByteSlice, _ body: (Request) -> Void) throws(MessageError) {
    guard bytes.count <= Self.smallBytesMax else { return body(try Request(decoding: bytes)) }
    // Taken while in use, in case a handler leads to another call.
    let taken = latest.take() as? Latest<Request> ?? Latest()
    defer { latest = taken }
    try taken.request.decode(bytes)
    body(taken.request)
  }
}
