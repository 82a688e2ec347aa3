extension String {
  /// This text, cut to about `count` bytes, for quoting what a caller has sent. `prefix` would not do: one character can
  /// have megabytes.
  public func cut(toBytes count: Int) -> String {
    utf8.count <= count ? self : String(decoding: utf8.prefix(count), as: UTF8.self) + "…"
  }
}

extension Refusal {
  /// Refuses a caller's name for something, such as its rack, if it is too long to keep or to quote.
  public static func checkLength(of name: String, field: String) throws(Refusal) {
    guard name.utf8.count > 255 else { return }
    throw Refusal(.invalidRequest, "\(field) has \(name.utf8.count) bytes; at most 255 are allowed", field: field)
  }
}
