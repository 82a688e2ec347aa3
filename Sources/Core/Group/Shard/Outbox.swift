import Model

/// The pending writes of a shard, and the replies that wait for them.
struct Outbox: Sendable {
  private struct ParkedAnswer {
    let token: RequestToken
    var answer: Result<GroupReply, Refusal>
    let after: WriteID
  }

  private var parked: [ParkedAnswer] = []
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
    parked.append(ParkedAnswer(token: token, answer: answer, after: lastWrite))
  }

  /// Replaces the reply to `token`, if it has not been sent yet.
  mutating func replace(_ token: RequestToken, with answer: Result<GroupReply, Refusal>) {
    guard let index = parked.lastIndex(where: { $0.token == token }) else { return }
    parked[index].answer = answer
  }

  /// Drops the reply to `token`, if it has not been sent yet.
  mutating func withdraw(_ token: RequestToken) {
    if let index = parked.firstIndex(where: { $0.token == token }) { parked.remove(at: index) }
  }

  /// Records that all writes up to `id` are complete.
  mutating func written(upTo id: WriteID) { written = max(written, id) }

  /// Removes and returns the replies that may be sent.
  mutating func takeReady() -> [GroupShard.Effect] {
    let count = parked.firstIndex { $0.after > written } ?? parked.count
    defer { parked.removeFirst(count) }
    return parked[..<count].map { .reply($0.token, $0.answer) }
  }

  /// Refuses all waiting requests, as the writes they depend on may fail.
  mutating func takeAll(refusing refusal: Refusal) -> [GroupShard.Effect] {
    defer { parked = [] }
    return parked.map { .reply($0.token, .failure(refusal)) }
  }
}
