import Bytes
import CMessages
import Messages
import Model

private let everyMessage: [any WireMessage.Type] = [
  NewswireV1.everyMessage, NewswireInternalV1.everyMessage, GrpcHealthV1.everyMessage, GrpcReflectionV1.everyMessage,
  GrpcReflectionV1Alpha.everyMessage, GoogleRpc.everyMessage, GoogleProtobuf.everyMessage,
].flatMap { $0 }

/// The number that selects each message. It comes from the name, so that new messages do not spoil the corpus.
private let selectors = everyMessage.map { type in
  Array(type.messageName.utf8).withUnsafeBytes { CRC32C.checksum(of: $0) }
}

/// Decodes bytes as the message whose selector is nearest to the first four. A message that is accepted must survive
/// its own encoding unchanged.
func fuzzMessages(_ bytes: UnsafeRawBufferPointer) {
  guard bytes.count >= 4 else { return }
  let (wanted, rest) = (bytes.loadUnaligned(as: UInt32.self), UnsafeRawBufferPointer(rebasing: bytes[4...]))
  let type = everyMessage[selectors.indices.min { selectors[$0] ^ wanted < selectors[$1] ^ wanted } ?? 0]
  check(type, Array(rest))
  if type == NewswireV1.ConsumeResponse.self { checkConsumed(ByteSlice(copying: rest)) }
  if type == NewswireV1.FetchResponse.self { checkFetched(ByteSlice(copying: rest)) }
}

/// An answer must mean the same after a broker has passed it on.
private func checkConsumed(_ bytes: ByteSlice) {
  let apart = try? NewswireV1.ConsumeResponse.decode(apart: bytes)
  guard let whole = try? NewswireV1.ConsumeResponse(decoding: bytes) else { return }
  guard let (rest, records) = apart, rest.records.isEmpty,
    (try? NewswireV1.ConsumeResponse(decoding: rest.serialized + records.bytes.array)) == whole
  else { fatalError("an answer to Consume changes when it is passed on") }
}

private func checkFetched(_ bytes: ByteSlice) {
  let apart = try? NewswireV1.FetchResponse.decode(apart: bytes)
  guard let whole = try? NewswireV1.FetchResponse(decoding: bytes) else { return }
  guard let (rest, records) = apart, rest.batches == whole.batches,
    let again = try? NewswireV1.FetchResponse(
      decoding: ByteSlice(joining: rest.pieces(records: records.map { [$0.bytes] }))),
    again.partitions == whole.partitions
  else { fatalError("an answer to Fetch changes when it is passed on") }
}

private func check<M: WireMessage>(_ type: M.Type, _ bytes: [UInt8]) {
  if let start = bytes.withUnsafeBytes(M.head(of:))?.payloadStart, start > bytes.count {
    fatalError("\(M.messageName): its payload starts outside of it")
  }
  guard let message = try? M(decoding: bytes) else { return }
  let encoded = message.serialized
  guard let again = try? M(decoding: encoded) else { fatalError("\(M.messageName): refuses its own encoding") }
  guard again.serialized == encoded else { fatalError("\(M.messageName): changes when it is encoded") }
}

/// One sample of each message with every field set, generated from its schema.
func messageSeeds() -> [[UInt8]] {
  zip(selectors, everyMessage).map { selector, type in
    withUnsafeBytes(of: selector, Array.init) + sample(type.schema.descriptor)
  }
}

private func sample(_ descriptor: UnsafePointer<ProtobufCMessageDescriptor>) -> [UInt8] {
  let fields = UnsafeBufferPointer(start: descriptor.pointee.fields, count: Int(descriptor.pointee.n_fields))
  return fields.flatMap { field -> [UInt8] in
    let number = UInt64(field.id) << 3
    switch field.type {
    case PROTOBUF_C_TYPE_STRING, PROTOBUF_C_TYPE_BYTES: return varint(number | 2) + [2, 0x61, 0x62]
    case PROTOBUF_C_TYPE_MESSAGE:
      let inner = sample(field.descriptor.assumingMemoryBound(to: ProtobufCMessageDescriptor.self))
      return varint(number | 2) + varint(UInt64(inner.count)) + inner
    case PROTOBUF_C_TYPE_FIXED32, PROTOBUF_C_TYPE_SFIXED32, PROTOBUF_C_TYPE_FLOAT:
      return varint(number | 5) + [1, 2, 3, 4]
    case PROTOBUF_C_TYPE_FIXED64, PROTOBUF_C_TYPE_SFIXED64, PROTOBUF_C_TYPE_DOUBLE:
      return varint(number | 1) + [1, 2, 3, 4, 5, 6, 7, 8]
    default: return varint(number) + [1]
    }
  }
}

private func varint(_ value: UInt64) -> [UInt8] {
  value < 0x80 ? [UInt8(value)] : [UInt8(value & 0x7f) | 0x80] + varint(value >> 7)
}
