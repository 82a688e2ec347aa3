import Testing

@testable import NewswireClient

@Suite("How long a client keeps trying", .timeLimit(.minutes(5)))
struct PatienceTests {
  @Test("the timeout for connecting ends with the first answer, even one that is not kept")
  func firstAnswer() async throws {
    let cluster = try await FakeCluster(brokers: 1)
    let client = try cluster.client { ($0.connectTimeout, $0.requestTimeout) = (.seconds(60), .seconds(90)) }
    func patience() async throws -> Duration { try await client.cluster.run(client.cluster.link) { $0.patience } }
    #expect(try await patience() == .seconds(60))
    _ = try await client.admin.describeCluster()
    #expect(try await patience() == .seconds(90))
    await client.close()
    await cluster.stop()
  }
}
