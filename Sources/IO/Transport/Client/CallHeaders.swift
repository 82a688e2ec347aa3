import Model

/// Creates the request headers for a channel's calls. Caches the last ones, because most calls have the same.
struct CallHeaders {
  private struct Kept {
    let path: String
    let metadata: Metadata
    let compress: Bool
    let timeLeft: Duration?
    let block: HeaderBlock
  }

  let authority: String
  let scheme: String
  let userAgent: String
  private var kept: Kept?

  init(authority: String, scheme: String, userAgent: String) {
    self.authority = authority
    self.scheme = scheme
    self.userAgent = userAgent
  }

  /// The headers, with the time left until the deadline. Must not be modified.
  mutating func block(_ path: String, _ options: CallOptions, timeLeft: Duration?) -> HeaderBlock {
    if let kept, kept.timeLeft == timeLeft, kept.path == path, kept.compress == options.compress,
      kept.metadata == options.metadata
    {
      return kept.block
    }
    let block = made(path, options, timeLeft)
    kept = Kept(
      path: path, metadata: options.metadata, compress: options.compress, timeLeft: timeLeft, block: block)
    return block
  }

  private func made(_ path: String, _ options: CallOptions, _ timeLeft: Duration?) -> HeaderBlock {
    let block = HeaderBlock()
    block.append(":method", "POST")
    block.append(":scheme", scheme)
    block.append(":path", path)
    block.append(":authority", authority)
    block.append("te", "trailers")
    block.append("content-type", "application/grpc")
    block.append("user-agent", userAgent)
    block.append("grpc-accept-encoding", GzipCodec.accepted)
    if options.compress { block.append("grpc-encoding", GzipCodec.name) }
    if let timeLeft { block.append("grpc-timeout", TimeoutHeader.format(timeLeft)) }
    block.append(options.metadata)
    return block
  }
}
