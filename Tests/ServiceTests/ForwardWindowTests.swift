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

  /// True if the write may be sent immediately.
  private func goes(_ window: ForwardWindow, _ place: TopicPartition, _ producer: ProducerStamp?) -> Bool {
    let count = Count()
    window.whenFree(for: [place: producer]) { count.value += 1 }
    return count.value == 1
  }

  @Test("without numbers, one goes at a time to each partition")
  func oneAtATime() {
    let window = ForwardWindow()
    let ticket = window.enter(here, nil)
    #expect(!goes(window, here, nil) && !goes(window, here, one) && goes(window, there, nil))
    window.leave(ticket)
    #expect(goes(window, here, nil))
  }

  @Test("those that another loop turns back go on in their order, and before the next request")
  func turnedBack() {
    let window = ForwardWindow()
    let convoy = window.joinConvoy(to: here)
    #expect(goes(window, here, nil) && window.joinConvoy(to: here) === convoy)
    convoy.turnBack(Refusal(.notLeader, "another one leads"))
    var sent: [(number: Int, ticket: ForwardWindow.Ticket)] = []
    window.whenFree(for: [here: nil]) { sent.append((3, window.enter(here, nil))) }
    for number in 1...2 {
      window.whenFree(again: here, nil) { sent.append((number, window.enter(here, nil))) }
      window.leaveConvoy(to: here)
    }
    for count in 1...3 {
      #expect(sent.map(\.number) == Array(1...count))
      if let last = sent.last { window.leave(last.ticket) }
    }
    #expect(!window.hasConvoy(to: here) && window.joinConvoy(to: here).refusal == nil)
  }

  @Test("one that is turned back late does not wait for the later ones that wait for it")
  func overtaken() {
    let window = ForwardWindow()
    for number: Int32 in 1...5 { _ = window.enter(here, one.behind(number)) }
    var sent: [Int32] = []
    for number: Int32 in [6, 0] { window.whenFree(again: here, one.behind(number)) { sent.append(number) } }
    window.whenFree(again: there, one.behind(7)) { sent.append(7) }
    #expect(sent == [0, 7])
  }

  @Test("of a numbered producer five go at once, and the next one when the oldest is answered")
  func window() {
    let window = ForwardWindow()
    var tickets: [ForwardWindow.Ticket] = []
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
    let window = ForwardWindow()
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
