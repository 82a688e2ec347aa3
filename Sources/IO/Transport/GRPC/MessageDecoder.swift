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
    try latest.message.decode(bytes)
    latest.isInUse = true
    body(latest.message)
    latest.isInUse = false
    let payloadBytes = latest.message.wirePayload.count
    if bytes.count - payloadBytes > Self.smallBytesMax {
      latest.message = M()
    } else if payloadBytes > 0 {
      latest.message.wirePayload = .none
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
