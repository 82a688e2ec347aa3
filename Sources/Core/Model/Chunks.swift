extension Array {
  /// The elements in consecutive parts of at most `countMax`.
  public func chunks(ofCount countMax: Int) -> [ArraySlice<Element>] {
    stride(from: 0, to: count, by: countMax).map { self[$0...].prefix(countMax) }
  }
}
