import CNghttp2

/// The SETTINGS frames that a session sends.
enum SessionSettings {
  /// How many streams above the limit are refused individually; any more close the connection. nghttp2 closes it as
  /// soon as a peer exceeds the acknowledged limit, so it is configured with a higher limit than the peer.
  static let streamsOverMax = 1000

  /// What nghttp2 is given. Streams begin with a window of `windowBytes`.
  static func entries(for role: HTTP2Role, _ limits: HTTP2Limits, windowBytes: Int) -> [nghttp2_settings_entry] {
    let values = [
      (NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, windowBytes),
      (NGHTTP2_SETTINGS_MAX_FRAME_SIZE, limits.frameBytesMax),
      (NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, limits.headerListBytesMax),
      role == .server
        ? (NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, limits.streamsMax + streamsOverMax)
        : (NGHTTP2_SETTINGS_ENABLE_PUSH, 0),
    ]
    return values.map { nghttp2_settings_entry(settings_id: Int32($0.rawValue), value: UInt32($1)) }
  }

  /// Replaces nghttp2's higher stream limit with the real one, if an outgoing `frame` has it.
  static func correct(_ frame: UnsafeMutableRawBufferPointer, streamsMax: Int) {
    guard frame.count > 9, frame[3] == UInt8(NGHTTP2_SETTINGS.rawValue) else { return }
    for entry in stride(from: 9, to: frame.count - 5, by: 6) {
      let setting = UInt16(bigEndian: frame.loadUnaligned(fromByteOffset: entry, as: UInt16.self))
      guard setting == UInt16(NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS.rawValue) else { continue }
      frame.storeBytes(of: UInt32(streamsMax).bigEndian, toByteOffset: entry + 2, as: UInt32.self)
    }
  }
}
