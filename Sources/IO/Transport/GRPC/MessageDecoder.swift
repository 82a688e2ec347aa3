import Bytes
import Messages

/// Decodes the messages of a loop. A small one overwrites the last one of its type, so that a series of similar messages
/// allocates nothing. A handler may still keep its message: it is a value.
final class MessageDecoder {
  private final class Latest<M: Message> {
    var message = M()
    var isInUse = false
  }

  /// The maximum size of a message that is kept, without its payload.
  private static let smallBytesMax = 4 << 10

  /// A `Latest` for each type.
  private var all: [(type: ObjectIdentifier, latest: AnyObject)] = []

  /// Calls `body` with the message.
  func decode<M: Message>(_ bytes: ByteSlice, _ body: (M) -> Void) throws(MessageError) {
    let latest = latest(M.self)
    // A handler may cause the next message to be delivered.
    guard !latest.isInUse else { return body(try M(decoding: bytes)) }
    latest.isInUse = true
    defer { latest.isInUse = false }
    try Self.decode(bytes, into: &latest.message, body)
  }

  /// As `inout`, the message is lent to `body`. Reading it from its object would copy it.
  @inline(never)
  private static func decode<M: Message>(
    _ bytes: ByteSlice, into message: inout M, _ body: (M) -> Void
  ) throws(MessageError) {
    try message.decode(bytes)
    body(message)
    let payloadBytes = message.wirePayload.count
    if bytes.count - payloadBytes > smallBytesMax {
      message = M()
    } else if payloadBytes > 0 {
      message.wirePayload = .none
    }
  }

  private func latest<M: Message>(_ type: M.Type) -> Latest<M> {
    for index in all.indices where all[index].type == ObjectIdentifier(type) {
      return unsafeDowncast(all[index].latest, to: Latest<M>.self)
    }
    let latest = Latest<M>()
    all.append((ObjectIdentifier(type), latest))
    return latest
  }
}
