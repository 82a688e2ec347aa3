/// The size of a connection's flow-control window.
///
/// It is as much as a client can still send after it has been told to take turns (`StreamTurns`). So a client's window
/// is small at first, when many may be connecting at once, and doubles as it is used.
struct ConnectionWindow {
  private static let clientBytes = (1 << 20)...(8 << 20)

  /// The current size.
  private(set) var bytes: Int
  private let bytesMax: Int
  private var receivedBytes = 0

  /// Creates a window of a fixed size.
  init(bytes: Int) { (self.bytes, bytesMax) = (bytes, bytes) }

  /// Creates a client's window, which never exceeds `limit`.
  init(forClientUpTo limit: Int) {
    (bytes, bytesMax) = (min(Self.clientBytes.lowerBound, limit), min(Self.clientBytes.upperBound, limit))
  }

  /// Counts received bytes. Returns true if the window has grown.
  mutating func grow(afterReceiving count: Int) -> Bool {
    guard bytes < bytesMax else { return false }
    receivedBytes += count
    guard receivedBytes >= bytes else { return false }
    bytes = min(2 * bytes, bytesMax)
    return true
  }
}
