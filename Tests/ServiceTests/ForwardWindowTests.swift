import Model
import RecordBatch
import Testing

@testable import BrokerService

@Suite("Writes of one stream on their way to other brokers")
struct ForwardWindowTests {
  private let here = TopicPartition(topic: UUID128(high: 1, low: 1), partition: PartitionIndex(0))
  private let there = TopicPartition(topic: UUID128(high: 1, low: 1), partition: PartitionIndex(1))
  private let one = ProducerStamp(id: ProducerID(7), epoch: ProducerEpoch(0), baseSequence: 0)
  private let other = ProducerStamp(id: ProducerID(8), epoch: ProducerEpoch(0), baseSequence: 0)

  private final class Count { var value = 0 }

  private struct Write: QueuedWrite {
    let number: Int32
    var producer: ProducerStamp?
    var sizeInBytes = 100

    func goes(with other: Write) -> Bool { producer == nil && other.producer == nil }
  }

  /// Takes the requests of a window to one partition.
  private final class Leader {
    private let place: TopicPartition
    private var unanswered: [ForwardWindow<Write>.Ticket] = []
    private(set) var requests: [[Int32]] = []
    private(set) lazy var window: ForwardWindow<Write> = ForwardWindow { [unowned self] writes in
      requests.append(writes.map(\.number))
      unanswered.append(window.enter(place, writes[0].producer))
    }

    init(of place: TopicPartition) { self.place = place }

    func answerLast() { window.leave(unanswered.removeLast()) }
    func answerAll() { while !unanswered.isEmpty { window.leave(unanswered.removeFirst()) } }
  }

  private func numbered(_ number: Int32) -> Write { Write(number: number, producer: one.advanced(by: number)) }

  /// True if a write to this broker may be appended immediately.
  private func goes(_ window: ForwardWindow<Write>, _ place: TopicPartition) -> Bool {
    let count = Count()
    window.whenFree(for: [place]) { count.value += 1 }
    return count.value == 1
  }

  @Test("a write to this broker waits for those to another one, in its partition alone", arguments: [false, true])
  func ownWrites(isNumbered: Bool) {
    let window = ForwardWindow<Write> { _ in }
    let ticket = window.enter(here, isNumbered ? one : nil)
    #expect(!goes(window, here) && goes(window, there))
    window.leave(ticket)
    #expect(goes(window, here))
  }

  @Test("those without numbers that have gathered go together, up to a size, and never past a numbered one")
  func merged() {
    let leader = Leader(of: here)
    for number: Int32 in 1...5 { leader.window.enqueue(Write(number: number, sizeInBytes: 150_000), to: here) }
    for write in [numbered(6), Write(number: 7)] { leader.window.enqueue(write, to: here) }
    #expect(leader.requests == [[1]])
    leader.answerAll()
    #expect(leader.requests == [[1], [2, 3, 4], [5], [6], [7]])
  }

  @Test("those that another loop turns back go on in their order, and before the next request")
  func turnedBack() {
    let leader = Leader(of: here)
    let window = leader.window
    let convoy = window.joinConvoy(to: here)
    #expect(goes(window, here) && window.joinConvoy(to: here) === convoy)
    convoy.turnBack(Refusal(.notLeader, "another one leads"))
    window.whenFree(for: [here]) { window.enqueue(Write(number: 3), to: here) }
    for number: Int32 in 1...2 {
      window.enqueue(turnedBack: Write(number: number), to: here)
      window.leaveConvoy(to: here)
    }
    #expect(leader.requests == [[1]])
    leader.answerAll()
    #expect(leader.requests == [[1], [2], [3]])
    #expect(!window.hasConvoy(to: here) && window.joinConvoy(to: here).refusal == nil)
  }

  @Test("one that is turned back late does not wait for the later ones that wait for it")
  func overtaken() {
    let leader = Leader(of: here)
    for number: Int32 in [1, 2, 3, 4, 5, 8] { leader.window.enqueue(numbered(number), to: here) }
    for number: Int32 in [6, 7, 0] { leader.window.enqueue(turnedBack: numbered(number), to: here) }
    #expect(leader.requests[5...] == [[0]])
    leader.answerAll()
    #expect(leader.requests[6...] == [[6], [7], [8]])
  }

  @Test("of a numbered producer five go at once, and the next one when the oldest is answered")
  func window() {
    let leader = Leader(of: here)
    for number: Int32 in 0...5 { leader.window.enqueue(numbered(number), to: here) }
    for _ in 1..<5 { leader.answerLast() }
    #expect(leader.requests.count == 5, "the oldest may have to be sent again")
    leader.answerLast()
    #expect(leader.requests.last == [5])
  }

  @Test("what is not numbered, or another producer's, waits for all before it")
  func others() {
    for producer in [nil, other, ProducerStamp(id: one.id, epoch: ProducerEpoch(1), baseSequence: 0)] {
      let leader = Leader(of: here)
      for write in [numbered(0), numbered(1), Write(number: 2, producer: producer)] {
        leader.window.enqueue(write, to: here)
      }
      leader.answerLast()
      #expect(leader.requests == [[0], [1]])
      leader.answerLast()
      #expect(leader.requests.last == [2])
    }
  }
}
