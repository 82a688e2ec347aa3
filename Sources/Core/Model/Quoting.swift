extension String {
  /// This text, cut to about `count` bytes, for quoting what a caller has sent. `prefix` would not do: one character can
  /// have megabytes.
  public func cut(toBytes count: Int) -> String {
    utf8.count <= count ? self : String(decoding: utf8.prefix(count), as: UTF8.self) + "…"
  }
}
