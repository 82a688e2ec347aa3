/// An optional value that is rarely present and takes little space when absent.
public enum Rare<Value: Sendable>: Sendable {
  /// There is no value.
  case none
  /// The value, in memory of its own.
  indirect case some(Value)

  /// Wraps an ordinary optional.
  @inlinable public init(_ value: Value?) { self = value.map { .some($0) } ?? .none }

  /// The value, if there is one.
  @inlinable public var value: Value? {
    get {
      switch self {
      case .none: nil
      case .some(let value): value
      }
    }
    set { self = Rare(newValue) }
  }
}
