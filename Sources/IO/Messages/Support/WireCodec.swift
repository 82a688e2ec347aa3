package import Bytes
import CMessages

/// Encodes and decodes messages. Thread-safe.
package enum WireCodec {
  /// Decodes a message, and returns an upper estimate of its memory in bytes. Its payload refers to `bytes`.
  package static func decode<M: WireMessage>(_ bytes: ByteSlice, into message: inout M) throws(MessageError) -> Int {
    try bytes.withUnsafeBytes { raw throws(MessageError) in
      let all = raw.assumingMemoryBound(to: UInt8.self)
      var check = WireCheck(count: all.count)
      try check.check(all, as: M.schema)
      let arena = Arena.ofThisThread
      defer { arena.reset() }
      let body = check.payload.map { withoutPayload(all, $0, arena) } ?? all
      guard
        let unpacked = protobuf_c_message_unpack(M.schema.descriptor, arena.allocator, body.count, body.baseAddress)
      else { throw MessageError(message: "\(M.messageName): the message is malformed") }
      message.assign(UnsafeRawPointer(unpacked).assumingMemoryBound(to: M.Wire.self))
      if let payload = check.payload?.bytes, let start = all.baseAddress, let first = payload.baseAddress {
        message.wirePayload = .bytes(bytes[first - start..<first - start + payload.count])
      } else {
        message.wirePayload = .none
      }
      return check.memory
    }
  }

  /// The message without its payload: a prefix of `all` if the payload is the last field, otherwise a copy of the rest.
  private static func withoutPayload(
    _ all: UnsafeBufferPointer<UInt8>, _ place: WireCheck.PayloadPlace, _ arena: Arena
  ) -> UnsafeBufferPointer<UInt8> {
    guard let start = all.baseAddress, let first = place.field.baseAddress else { return all }
    if place.earlierFields.isEmpty, first + place.field.count == start + all.count {
      return UnsafeBufferPointer(start: start, count: first - start)
    }
    let copy = arena.allocate(UInt8.self, all.count)
    var count = 0
    var position = start
    func append(upTo end: UnsafePointer<UInt8>) {
      (copy + count).update(from: position, count: end - position)
      count += end - position
    }
    for case let field? in (place.earlierFields + [place.field]).map(\.range) {
      append(upTo: field.lowerBound)
      position = field.upperBound
    }
    append(upTo: start + all.count)
    return UnsafeBufferPointer(start: copy, count: count)
  }

  /// Encodes a message. Its payload is not copied.
  package static func encode<M: WireMessage>(_ message: M) -> EncodedMessage {
    let arena = Arena.ofThisThread
    defer { arena.reset() }
    // The structs may refer to its memory.
    defer { withExtendedLifetime(message) {} }
    let wire = UnsafeRawPointer(arena.message(message)).assumingMemoryBound(to: ProtobufCMessage.self)
    let payload = message.wirePayload
    let count = protobuf_c_message_get_packed_size(wire)
    let (storage, offset) = arena.messages.room(for: count + 16)
    let head = (storage.base + offset).assumingMemoryBound(to: UInt8.self)
    protobuf_c_message_pack(wire, head)
    guard payload.count > 0 else { return EncodedMessage(head: ByteSlice(storage, offset: offset, count: count)) }
    let end = count + putFieldHead(MessageSchema.payloadField, count: payload.count, at: head + count)
    return EncodedMessage(head: ByteSlice(storage, offset: offset, count: end), payload: payload)
  }

  /// A field of bytes or a message, in pieces: its tag and length, and then `contents`.
  static func field(_ number: UInt32, holding contents: [ByteSlice]) -> [ByteSlice] {
    let count = contents.reduce(0) { $0 + $1.count }
    let (storage, offset) = Arena.ofThisThread.messages.room(for: fieldHeadBytes(number, count: count))
    let end = putFieldHead(number, count: count, at: (storage.base + offset).assumingMemoryBound(to: UInt8.self))
    return [ByteSlice(storage, offset: offset, count: end)] + contents
  }

  /// The size of the tag and length of a field that holds `count` bytes.
  static func fieldHeadBytes(_ number: UInt32, count: Int) -> Int {
    varintBytes(UInt64(number) << 3) + varintBytes(UInt64(count))
  }

  /// Writes the tag and length of a field that holds `count` bytes, and returns their size.
  static func putFieldHead(_ number: UInt32, count: Int, at target: UnsafeMutablePointer<UInt8>) -> Int {
    let tagBytes = putVarint(UInt64(number) << 3 | 2, at: target)
    return tagBytes + putVarint(UInt64(count), at: target + tagBytes)
  }

  private static func varintBytes(_ value: UInt64) -> Int {
    (UInt64.bitWidth - (value | 1).leadingZeroBitCount + 6) / 7
  }

  private static func putVarint(_ value: UInt64, at target: UnsafeMutablePointer<UInt8>) -> Int {
    var rest = value
    var count = 0
    while rest >= 0x80 {
      target[count] = UInt8(truncatingIfNeeded: rest) | 0x80
      rest >>= 7
      count += 1
    }
    target[count] = UInt8(rest)
    return count + 1
  }
}

extension UnsafeBufferPointer {
  fileprivate var range: Range<UnsafePointer<Element>>? { baseAddress.map { $0..<$0 + count } }
}
