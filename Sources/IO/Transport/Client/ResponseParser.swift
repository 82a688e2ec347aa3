import Bytes
import Model

/// Interprets the headers, messages and trailers of a response, and determines the call's final status.
struct ResponseParser {
  /// The metadata received before the first message.
  private(set) var initialMetadata = Metadata()
  /// True once the headers have been received.
  private(set) var hasBegun = false
  private var isGzip = false
  private var status: Status?

  /// Processes the response's headers. Throws if the call cannot continue.
  mutating func headers(_ block: HeaderBlock) throws(Status) {
    hasBegun = true
    status = try Self.status(in: block)
    if status == nil { try checkHead(block) }
    // If a response has only headers, they are its trailers.
    if status == nil { initialMetadata = try block.metadata() }
  }

  /// The decompressed message.
  func message(_ bytes: ByteSlice, isCompressed: Bool, bytesMax: Int) throws(Status) -> ByteSlice {
    guard hasBegun else { throw Status(.internal, "a message came before the answer's headers") }
    guard isCompressed else { return bytes }
    guard isGzip else { throw Status(.internal, "a message is marked compressed, but no compression was named") }
    return try GzipCodec.decompress(bytes, bytesMax: bytesMax)
  }

  /// Processes the trailers. Returns their status if they are well-formed.
  mutating func trailers(_ block: HeaderBlock) -> Status? {
    do {
      let found = try Self.status(in: block)
      status = found ?? status
      return found
    } catch {
      status = error
      return nil
    }
  }

  /// Sets a status that was parsed earlier.
  mutating func ended(_ status: Status) { self.status = status }

  /// The call's final status, once the server has ended the response.
  var end: Status {
    status ?? Status(.unknown, "the server ended the call without a status")
  }

  private mutating func checkHead(_ block: HeaderBlock) throws(Status) {
    let httpStatus = block.text(":status").flatMap { Int($0) } ?? 0
    guard httpStatus == 200 else { throw Status(httpStatus: httpStatus) }
    let type = block.text("content-type") ?? ""
    guard type.utf8.starts(with: "application/grpc".utf8) else {
      throw Status(.unknown, "the server's answer is not gRPC: its content type is \"\(type)\"")
    }
    switch block.text("grpc-encoding") {
    case nil, "identity": isGzip = false
    case GzipCodec.name: isGzip = true
    case .some(let name):
      throw Status(.internal, "the server compresses with \"\(name)\", which was not offered")
    }
  }

  private static func status(in block: HeaderBlock) throws(Status) -> Status? {
    guard let text = block.text("grpc-status") else { return nil }
    let message = block.value("grpc-message").map { PercentEncoding.decode($0) } ?? ""
    var status = Status(wireCode: Int(text) ?? StatusCode.unknown.rawValue, message: message)
    if let details = block.value("grpc-status-details-bin") { status.details = Base64.decode(details) ?? [] }
    status.trailers = try block.metadata()
    return status
  }
}

/// A cache of the last response's parsed headers and trailers, because most responses have the same.
struct LatestAnswer {
  private var head: (block: HeaderBlock, reader: ResponseParser)?
  private var end: (block: HeaderBlock, status: Status)?

  /// Processes a response's headers. Throws if the call cannot continue.
  mutating func headers(_ block: HeaderBlock, to reader: inout ResponseParser) throws(Status) {
    if let head, head.block.hasSameFields(as: block) {
      reader = head.reader
      return
    }
    try reader.headers(block)
    head = (block, reader)
  }

  /// Processes a response's trailers.
  mutating func trailers(_ block: HeaderBlock, to reader: inout ResponseParser) {
    if let end, end.block.hasSameFields(as: block) { return reader.ended(end.status) }
    if let status = reader.trailers(block) { end = (block, status) }
  }
}
