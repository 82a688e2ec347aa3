internal import CUV
internal import Glibc
internal import Model

/// A numeric address and port to listen on.
public struct SocketAddress: Hashable, Sendable, CustomStringConvertible {
  /// The numeric host, such as `127.0.0.1` or `::`.
  public let host: String
  /// The port, 0 to 65535; 0 lets the system choose one.
  public let port: Int
  private let isIPv6: Bool

  /// Creates an address. Throws unless `host` is numeric (`localhost` counts as `127.0.0.1`) and `port` is valid.
  public init(host: String, port: Int) throws(RuntimeError) {
    let host = host == "localhost" ? "127.0.0.1" : host
    var six = in6_addr()
    var four = in_addr()
    isIPv6 = inet_pton(AF_INET6, host, &six) == 1
    guard isIPv6 || inet_pton(AF_INET, host, &four) == 1, (0...65535).contains(port) else {
      throw RuntimeError(
        code: UV_EINVAL.rawValue, operation: "address \(HostPort.join(host, port))",
        message: "a numeric IPv4 or IPv6 address and a port from 0 to 65535 are needed")
    }
    self.host = host
    self.port = port
  }

  /// `host:port`, with brackets around an IPv6 address.
  public var description: String { HostPort.join(host, port) }

  /// Calls `body` with the address as a C structure.
  func withSockaddr<R>(_ body: (UnsafePointer<sockaddr>, Int) -> R) -> R {
    var storage = sockaddr_storage()
    return withUnsafeMutablePointer(to: &storage) { pointer in
      let raw = UnsafeMutableRawPointer(pointer)
      let size: Int
      if isIPv6 {
        size = MemoryLayout<sockaddr_in6>.size
        uv_ip6_addr(host, Int32(port), raw.assumingMemoryBound(to: sockaddr_in6.self))
      } else {
        size = MemoryLayout<sockaddr_in>.size
        uv_ip4_addr(host, Int32(port), raw.assumingMemoryBound(to: sockaddr_in.self))
      }
      return body(UnsafeRawPointer(raw).assumingMemoryBound(to: sockaddr.self), size)
    }
  }
}
