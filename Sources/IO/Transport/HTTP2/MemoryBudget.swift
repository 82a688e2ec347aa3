import Synchronization

/// A limit for the memory that messages, calls or what they leave behind take across all connections of the process.
public final class MemoryBudget: Sendable {
  /// The memory of one call. It counts until this is released.
  public final class Share: Sendable {
    private let budget: MemoryBudget
    fileprivate let bytes: Int

    fileprivate init(_ bytes: Int, of budget: MemoryBudget) {
      (self.budget, self.bytes) = (budget, bytes)
      budget.add(bytes)
    }

    deinit { budget.add(-bytes) }
  }

  /// Received messages, from their first byte until the last reference is released. When this is used up, large messages
  /// are refused; small ones are still accepted.
  static let received = MemoryBudget(bytesMax: 256 << 20)
  /// The memory taken for large messages that are arriving, which `received` counts only as they do. From half of
  /// this on, further ones get memory without pages: five bytes must not tie up megabytes.
  static let announced = MemoryBudget(bytesMax: 128 << 20)
  private static let admitted = SenderPace.allCases.map { _ in MemoryBudget(bytesMax: 8 << 20) }
  /// The decoded requests of unary calls that tasks are working on (`AdmittedRequest`).
  static let handled = MemoryBudget(bytesMax: 512 << 20)
  /// Those of server streams. They may last for good, so they must leave the others alone.
  static let watched = MemoryBudget(bytesMax: 512 << 20)
  /// Messages being made or waiting to be sent. When this is used up, a streaming call of a server has to send all that
  /// it has queued before it may queue more.
  static let queued = MemoryBudget(bytesMax: 64 << 20)

  private let limit: Atomic<Int>
  private let held = Atomic<Int>(0)
  /// Memory that raises the pressure, but takes no room.
  private let pressing = Atomic<Int>(0)

  /// Creates a budget of which nothing is in use.
  public init(bytesMax: Int) { limit = Atomic(bytesMax) }

  /// The large requests whose turn it is (`ConnectionTurns`).
  static func admitted(at pace: SenderPace) -> MemoryBudget { admitted[pace.rawValue] }

  /// Sets the maximum number of bytes.
  func setLimit(_ bytes: Int) { limit.store(bytes, ordering: .relaxed) }

  /// The maximum number of bytes.
  public var bytesMax: Int { limit.load(ordering: .relaxed) }

  /// The number of bytes currently in use.
  public var heldBytes: Int { held.load(ordering: .relaxed) }

  /// True if there is room for this many more bytes.
  public func hasRoom(for bytes: Int) -> Bool { heldBytes + bytes <= bytesMax }

  /// Takes `bytes` for a call that may have its `own` share already; nil if others have reached the limit.
  ///
  /// Until then any size fits, so that no call is always too large. Calls that ask at the same moment on different
  /// threads may all be let in.
  public func share(_ bytes: Int, besides own: Share? = nil) -> Share? {
    heldBytes - (own?.bytes ?? 0) < bytesMax ? Share(bytes, of: self) : nil
  }

  /// How close the bytes in use are to the limit, together with what only adds pressure.
  var pressure: MemoryPressure { MemoryPressure(heldBytes + pressing.load(ordering: .relaxed), of: bytesMax) }

  /// Adds to the bytes in use, or subtracts if negative.
  public func add(_ bytes: Int) { held.wrappingAdd(bytes, ordering: .relaxed) }

  /// Adds to the pressure alone, or subtracts if negative.
  func addPressure(_ bytes: Int) { pressing.wrappingAdd(bytes, ordering: .relaxed) }
}
