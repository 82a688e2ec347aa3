import Messages
import Model
import Partition
import Testing

@testable import BrokerService

@Suite("The answers of another broker that wait for a caller")
struct RemoteSourceTests {
  private final class Relay: ReadRelay {
    let takesMore = true
    /// Where the answers end whose memory has been given back.
    var freed: [Int64] = []

    func add(_ source: RemoteSource) {}
    func remove(_ source: RemoteSource) {}
    func isAwaited(_ source: RemoteSource) {}
    func passedOn(_ answer: RelayedAnswer) { freed.append(answer.response.nextOffset) }
  }

  private let relay = Relay()

  /// A source with answers that end at 1, 2 and 3.
  private func source(needsFirstAnswer: Bool) -> RemoteSource {
    let place = TopicPartition(topic: TopicID(high: 1, low: 2), partition: PartitionIndex(0))
    let source = RemoteSource(
      place, at: .end, after: ReadHistory(), bytesMax: 1000, needsFirstAnswer: needsFirstAnswer, relay: relay
    ) {}
    for end: Int64 in 1...3 { source.take(NewswireV1.ConsumeResponse(nextOffset: end), .none) }
    return source
  }

  @Test("are all kept while more may follow, or the caller would miss records")
  func open() {
    let source = source(needsFirstAnswer: false)
    source.dropAnswers()
    #expect(source.answers.count == 3 && relay.freed.isEmpty)
  }

  @Test("are dropped afterwards, except for a first one that says where to go on", arguments: [false, true])
  func closed(needsFirstAnswer: Bool) {
    let source = source(needsFirstAnswer: needsFirstAnswer)
    source.close()
    source.dropAnswers()
    #expect(source.answers.map(\.response.nextOffset) == (needsFirstAnswer ? [1] : []))
    #expect(relay.freed == (needsFirstAnswer ? [3, 2] : [3, 2, 1]))
    #expect(source.isSpent != needsFirstAnswer)
  }

  @Test("are all dropped once the caller has had the first")
  func afterFirst() {
    let source = source(needsFirstAnswer: true)
    source.next(bytesMax: 1000) { _ in }
    source.close()
    source.dropAnswers()
    #expect(source.isSpent && relay.freed == [1, 3, 2])
  }
}
