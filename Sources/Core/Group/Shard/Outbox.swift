import Model

/// The pending writes of a shard, and the replies that wait for them.
struct Outbox: Sendable {
  private struct ParkedAnswer {
    let token: RequestToken
    var answer: Result<GroupReply, Refusal>
    let after: WriteID

    var weight: Int { (try? answer.get())?.weight ?? 0 }
  }

  private var parked: [ParkedAnswer] = []
  /// About the memory that the replies take, in bytes.
  private(set) var weight = 0
  private var lastWrite = WriteID(0)
  /// The last write that is complete.
  private var written = WriteID(0)

  /// The ID that the next write will have.
  var comingWrite: WriteID { WriteID(lastWrite.rawValue + 1) }

  /// The latest write, unless it is complete.
  var lastPendingWrite: WriteID? { lastWrite > written ? lastWrite : nil }

  /// Allocates the ID of the next write.
  mutating func nextWrite() -> WriteID {
    lastWrite = comingWrite
    return lastWrite
  }

  /// Holds a reply until all writes so far are complete.
  mutating func park(_ token: RequestToken, _ answer: Result<GroupReply, Refusal>) {
    let answer = ParkedAnswer(token: token, answer: answer, after: lastWrite)
    parked.append(answer)
    weight += answer.weight
  }

  /// Replaces the reply to `token`, if it has not been sent yet.
  mutating func replace(_ token: RequestToken, with answer: Result<GroupReply, Refusal>) {
    guard let index = parked.lastIndex(where: { $0.token == token }) else { return }
    weight -= parked[index].weight
    parked[index].answer = answer
    weight += parked[index].weight
  }

  /// Drops the reply to `token`, if it has not been sent yet.
  mutating func withdraw(_ token: RequestToken) {
    if let index = parked.firstIndex(where: { $0.token == token }) { weight -= parked.remove(at: index).weight }
  }

  /// Records that all writes up to `id` are complete.
  mutating func written(upTo id: WriteID) { written = max(written, id) }

  /// Removes and returns the replies that may be sent.
  mutating func takeReady() -> [GroupShard.Effect] {
    let count = parked.firstIndex { $0.after > written } ?? parked.count
    defer { parked.removeFirst(count) }
    for answer in parked[..<count] { weight -= answer.weight }
    return parked[..<count].map { .reply($0.token, $0.answer) }
  }

  /// Refuses all waiting requests, as the writes they depend on may fail.
  mutating func takeAll(refusing refusal: Refusal) -> [GroupShard.Effect] {
    defer { (parked, weight) = ([], 0) }
    return parked.map { .reply($0.token, .failure(refusal)) }
  }
}
