internal import Transport

/// The metadata keys of the protocol.
enum CallMetadata {
  /// In requests: makes a node refuse calls that are another node's, instead of forwarding them.
  static var direct: Metadata {
    var metadata = Metadata()
    metadata.add("newswire-forward", "never")
    return metadata
  }
  /// In trailers: the node that did the work, such as `group-coordinator/1`.
  static let node = "newswire-node"
}
