import Bytes
import Glibc

/// Receives the events of a streaming call, on the call's loop.
protocol CallReceiver: AnyObject {
  func messageReceived(_ message: ByteSlice)
  func halfClosed()
  func writable()
  /// The call has ended. This is the last event.
  func closed(_ end: CallEnd)
}

/// A method's path and handler.
final class Route: Sendable {
  enum Action: Sendable {
    /// Called with the only request once it is complete.
    case unary(@Sendable (ServerCall, ByteSlice) -> Void)
    /// Called once the headers have arrived. Returns nil if it has already answered the call.
    case stream(@Sendable (ServerCall) -> (any CallReceiver)?)
  }

  let path: String
  let action: Action
  /// False for what nodes call on their own behalf. The memory that clients hold may be freed only once such calls have
  /// got through: followers report what they have, and leaders are replaced.
  let usesMemoryBudget: Bool

  init(path: String, action: Action, isForClients: Bool = false) {
    self.path = path
    self.action = action
    usesMemoryBudget = isForClients || !path.hasPrefix(Router.internalPrefix)
  }
}

/// Finds routes by the bytes of their path, without creating a string.
struct RouteTable: Sendable {
  private struct Entry: Sendable {
    let path: [UInt8]
    let route: Route
  }

  private var entries: [Entry] = []
  /// A hash table of indexes into `entries`, with -1 for empty slots. Its size is a power of two, and it is at most a
  /// quarter full.
  private var slots: [Int32] = Array(repeating: -1, count: 4)

  /// Adds a route. Traps if the path already has one.
  mutating func add(_ route: Route) {
    let path = Array(route.path.utf8)
    precondition(path.withUnsafeBytes { find($0) } == nil, "two handlers for \(route.path)")
    entries.append(Entry(path: path, route: route))
    rebuild()
  }

  /// The paths, in the order in which they were added.
  var paths: [String] { entries.map(\.route.path) }

  /// The route for `path`; nil if there is none.
  func find(_ path: UnsafeRawBufferPointer) -> Route? {
    var slot = Self.hash(path) & (slots.count - 1)
    while slots[slot] >= 0 {
      let entry = entries[Int(slots[slot])]
      if entry.path.count == path.count,
        entry.path.withUnsafeBytes({ memcmp($0.baseAddress!, path.baseAddress!, path.count) }) == 0
      {
        return entry.route
      }
      slot = (slot + 1) & (slots.count - 1)
    }
    return nil
  }

  private mutating func rebuild() {
    var size = slots.count
    while size < entries.count * 4 { size *= 2 }
    slots = Array(repeating: -1, count: size)
    for (index, entry) in entries.enumerated() {
      var slot = entry.path.withUnsafeBytes { Self.hash($0) } & (size - 1)
      while slots[slot] >= 0 { slot = (slot + 1) & (size - 1) }
      slots[slot] = Int32(index)
    }
  }

  /// Hashes the length and the last 16 bytes, because paths differ mostly at their end.
  private static func hash(_ path: UnsafeRawBufferPointer) -> Int {
    guard path.count >= 16, let base = path.baseAddress else {
      return path.reduce(path.count) { $0 &* 31 &+ Int($1) } & .max
    }
    let last = base.loadUnaligned(fromByteOffset: path.count - 8, as: UInt64.self)
    let before = base.loadUnaligned(fromByteOffset: path.count - 16, as: UInt64.self)
    let mixed = (last ^ UInt64(path.count)) &* 0x9e37_79b9_7f4a_7c15 ^ before &* 0xc2b2_ae3d_27d4_eb4f
    return Int(truncatingIfNeeded: mixed >> 32) & .max
  }
}

/// Why a call has ended, for its handler.
public enum CallEnd: Hashable, Sendable {
  /// The handler finished it, and the response has been sent.
  case finished
  /// The caller cancelled it.
  case cancelled
  /// The caller's deadline passed.
  case deadlineExceeded
  /// The connection broke. Contains the reason.
  case connectionLost(String)
  /// It was ended with this status before the handler finished, for example by an invalid message or a shutdown.
  case failed(Status)
}
