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

    func answerAll() { while !unanswered.isEmpty { window.leave(unanswered.removeFirst()) } }
  }

  private func numbered(_ number: Int32) -> Write { Write(number: number, producer: one.behind(number)) }

  /// True if the write may be sent immediately.
  private func goes(_ window: ForwardWindow<Write>, _ place: TopicPartition, _ producer: ProducerStamp?) -> Bool {
    let count = Count()
    window.whenFree(for: [place: producer]) { count.value += 1 }
    return count.value == 1
  }

  @Test("without numbers, one goes at a time to each partition")
  func oneAtATime() {
    let window = ForwardWindow<Write> { _ in }
    let ticket = window.enter(here, nil)
    #expect(!goes(window, here, nil) && !goes(window, here, one) && goes(window, there, nil))
    window.leave(ticket)
    #expect(goes(window, here, nil))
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
    #expect(goes(window, here, nil) && window.joinConvoy(to: here) === convoy)
    convoy.turnBack(Refusal(.notLeader, "another one leads"))
    window.whenFree(for: [here: nil]) { window.enqueue(Write(number: 3), to: here) }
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
    let window = ForwardWindow<Write> { _ in }
    var tickets: [ForwardWindow<Write>.Ticket] = []
    for _ in 0..<5 {
      #expect(goes(window, here, one))
      tickets.append(window.enter(here, one))
    }
    let gone = Count()
    window.whenFree(for: [here: one]) { gone.value += 1 }
    for ticket in tickets[1...] { window.leave(ticket) }
    #expect(gone.value == 0, "the oldest may have to be sent again")
    window.leave(tickets[0])
    #expect(gone.value == 1)
    #expect(goes(window, here, nil))
  }

  @Test("what is not numbered, or another producer's, waits for all before it in its partition alone")
  func others() {
    let window = ForwardWindow<Write> { _ in }
    let first = window.enter(here, one)
    let second = window.enter(here, one)
    #expect(goes(window, there, nil) && goes(window, there, other))
    #expect(!goes(window, here, other))
    #expect(!goes(window, here, ProducerStamp(id: one.id, epoch: ProducerEpoch(1), baseSequence: 0)))
    let gone = Count()
    window.whenFree(for: [here: nil, there: nil]) { gone.value += 1 }
    window.leave(second)
    #expect(gone.value == 0)
    window.leave(first)
    #expect(gone.value == 1)
  }
}
