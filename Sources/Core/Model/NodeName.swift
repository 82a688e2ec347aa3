/// The role that a certificate grants its owner in a cluster.
public enum NodeRole: String, CaseIterable, Sendable, CustomStringConvertible {
  /// Stores the cluster's metadata.
  case coordinator
  /// Stores partition replicas.
  case broker
  /// Manages groups and their committed offsets.
  case groupCoordinator = "group-coordinator"
  /// Uses the cluster without being part of it.
  case client

  /// The role as written in names and messages.
  public var description: String { rawValue }
  /// True for every role but `client`.
  public var isNode: Bool { self != .client }
}

/// The identity in a certificate, such as `newswire://CLUSTER/broker/3`.
///
/// Nodes are identified by numbers starting at 1, clients by names. Trust a name only after checking that the
/// certificate was issued by the authority for that role.
public struct NodeName: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The cluster's name.
  public let cluster: String
  /// The owner's role.
  public let role: NodeRole
  /// A node's number in decimal, or a client's name.
  public let id: String

  /// The maximum length of a cluster or client name.
  public static let lengthMax = 64

  private static let scheme = "newswire://"

  /// Validates the parts. The error explains the problem to the user.
  public init(cluster: String, role: NodeRole, id: String) throws(InvalidName) {
    try Self.check(cluster, "the cluster's name")
    if role.isNode {
      guard let number = Int32(id), number >= 1, "\(number)" == id else {
        throw InvalidName(
          reason: "a \(role)'s id must be a whole number of 1 or more, not \"\(id.prefix(Self.lengthMax))\"")
      }
    } else {
      try Self.check(id, "the client's name")
    }
    self.cluster = cluster
    self.role = role
    self.id = id
  }

  /// The name of the node with this number.
  public init(cluster: String, role: NodeRole, number: Int32) throws(InvalidName) {
    try self.init(cluster: cluster, role: role, id: "\(number)")
  }

  /// Parses the format that `description` produces. The error explains the problem to the user.
  public init(_ text: String) throws(InvalidName) {
    let parts = text.dropFirst(Self.scheme.count).split(
      separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
    guard text.hasPrefix(Self.scheme), parts.count == 3 else {
      throw InvalidName(reason: "\"\(text.cut(toBytes: 200))\" is not of the form newswire://CLUSTER/ROLE/ID")
    }
    guard let role = NodeRole(rawValue: String(parts[1])) else {
      throw InvalidName(reason: "\"\(parts[1].prefix(Self.lengthMax))\" is not a role in a cluster")
    }
    try self.init(cluster: String(parts[0]), role: role, id: String(parts[2]))
  }

  /// The node's number; nil for a client.
  public var number: Int32? { role.isNode ? Int32(id) : nil }

  /// The name within the cluster, such as `broker/3`, as it appears in messages and logs.
  public var short: String { "\(role)/\(id)" }

  /// The URI as it appears in certificates.
  public var description: String { "\(Self.scheme)\(cluster)/\(short)" }

  /// Orders by cluster, role, and then number or name.
  public static func < (lhs: NodeName, rhs: NodeName) -> Bool {
    (lhs.cluster, lhs.role.rawValue, lhs.number ?? 0, lhs.id) < (
      rhs.cluster, rhs.role.rawValue, rhs.number ?? 0, rhs.id
    )
  }

  private static func check(_ text: String, _ what: String) throws(InvalidName) {
    guard !text.isEmpty else { throw InvalidName(reason: "\(what) is empty") }
    guard text.utf8.count <= lengthMax else {
      throw InvalidName(reason: "\(what) has \(text.utf8.count) bytes; at most \(lengthMax) are allowed")
    }
    // Some clients refuse certificates with such names.
    guard !text.split(separator: ".", omittingEmptySubsequences: false).contains("") else {
      throw InvalidName(reason: "\(what) cannot begin or end with a dot, or have two in a row")
    }
    guard text.utf8.allSatisfy({ isNameByte($0) || $0 == UInt8(ascii: "@") }) else {
      throw InvalidName(reason: "\(what) contains a character other than a-z, A-Z, 0-9, '.', '_', '-' and '@'")
    }
  }
}
