/// A deterministic random number generator (SplitMix64) for simulations, tests and ties in placements. Not for secrets.
public struct Seeded: RandomNumberGenerator, Sendable {
  private var state: UInt64

  /// Creates a generator with this seed.
  public init(_ seed: UInt64) { state = seed }

  /// The next 64 bits.
  public mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var mixed = state
    mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
    return mixed ^ (mixed >> 31)
  }
}
