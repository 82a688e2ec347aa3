internal import Messages
internal import Model
internal import Partition

/// One partition on another broker. Keeps the answers that its relay brings until the caller takes them.
final class RemoteSource: ConsumeSource {
  let place: TopicPartition
  let relay: any ReadRelay
  /// Where the answers so far end.
  private(set) var position: ConsumeStart
  /// What is known about the records before `position`.
  private(set) var history: ReadHistory
  /// The maximum size of the next answer.
  private(set) var bytesMax: Int
  private(set) var answers: [RelayedAnswer] = []
  private(set) var hasAnswered = false
  /// True if the caller has asked for an answer that is not there yet.
  private(set) var isAwaited = false
  /// False once no more answers are taken from the relay.
  private(set) var isOpen = true
  /// True while the first answer must not be dropped. Without it, the caller may have no offset to go on at.
  private var needsFirstAnswer: Bool
  private var failure: Refusal?
  private let wake: () -> Void

  init(
    _ place: TopicPartition, at start: ConsumeStart, after history: ReadHistory, bytesMax: Int, needsFirstAnswer: Bool,
    relay: any ReadRelay, wake: @escaping () -> Void
  ) {
    self.place = place
    position = start
    self.needsFirstAnswer = needsFirstAnswer
    self.history = history
    self.bytesMax = bytesMax
    self.relay = relay
    self.wake = wake
    relay.add(self)
  }

  /// True if the relay has stopped without a failure, and all answers have been taken: the caller needs a new source.
  var isSpent: Bool { !isOpen && failure == nil && answers.isEmpty }

  func next(bytesMax: Int, _ completion: @escaping (ReadStep) -> Void) {
    if !answers.isEmpty {
      let answer = answers.removeFirst()
      needsFirstAnswer = false
      relay.passedOn(answer)
      return completion(.answer(answer.response, packed: answer.records))
    }
    if let failure { return completion(.failed(failure)) }
    self.bytesMax = bytesMax
    isAwaited = true
    relay.isAwaited(self)
    completion(.waiting)
  }

  func cancel() {
    isAwaited = false
    close()
    while let answer = answers.popLast() { relay.passedOn(answer) }
  }

  /// Takes an answer from the relay. After the last one, it leaves the relay.
  func take(_ answer: NewswireV1.ConsumeResponse, _ records: PackedRecords) {
    answers.append((answer, records))
    hasAnswered = true
    position = .offset(Offset(answer.nextOffset))
    if answer.error == nil { history.follow(answer) }
    if answer.end || answer.error != nil { close() } else { wakeUp() }
  }

  /// Leaves the relay. The caller still gets the answers that have arrived, and then the failure.
  func close(_ failure: Refusal? = nil) {
    guard isOpen else { return }
    isOpen = false
    self.failure = failure
    relay.remove(self)
    wakeUp()
  }

  /// Frees the answers that the next source can bring again, if this one has left the relay.
  func dropAnswers() {
    while !isOpen, answers.count > (needsFirstAnswer ? 1 : 0) { relay.passedOn(answers.removeLast()) }
  }

  private func wakeUp() {
    guard isAwaited else { return }
    isAwaited = false
    wake()
  }
}
