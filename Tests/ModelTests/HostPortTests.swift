import Model
import Testing

@Suite("Addresses as text")
struct HostPortTests {
  @Test(
    "host and port are taken apart and put together, IPv6 in brackets",
    arguments: [
      ("a:1", "a", 1), ("[::1]:9190", "::1", 9190), ("1.2.3.4:0", "1.2.3.4", 0),
    ])
  func splitting(text: String, host: String, port: Int) throws {
    let parts = try #require(HostPort.split(text))
    #expect(parts == (host, port))
    #expect(HostPort.join(host, port) == text)
  }

  @Test("what is no host and port is refused", arguments: ["", "a", ":1", "a:", "a:70000", "::1:9", "a:-1", "a:+1"])
  func notAddresses(text: String) {
    #expect(HostPort.split(text) == nil)
  }
}
