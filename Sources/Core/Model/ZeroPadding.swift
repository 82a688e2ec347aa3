extension BinaryInteger {
  /// The digits of this number, which is not negative, with zeros in front if there are fewer than `count`.
  public func zeroPadded(to count: Int, radix: Int = 10) -> String {
    let digits = String(self, radix: radix)
    return String(repeating: "0", count: Swift.max(0, count - digits.utf8.count)) + digits
  }
}
