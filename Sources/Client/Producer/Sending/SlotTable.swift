/// A value for some of a producer's partitions: the same as a dictionary, without hashing.
struct SlotTable<Value> {
  private var values: [Value?] = []

  subscript(slot: Slot) -> Value? {
    get { slot < values.count ? values[slot] : nil }
    set {
      while values.count <= slot { values.append(nil) }
      values[slot] = newValue
    }
  }

  /// The slots that have a value, in ascending order.
  var slots: [Slot] { values.indices.filter { values[$0] != nil } }
}
