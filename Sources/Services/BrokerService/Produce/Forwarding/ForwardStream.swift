internal import Bytes
internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// One `Forwarding.Forward` call from another broker. Each write is a `ProduceOperation`, and the outcomes of a tick
/// share a response. Belongs to the call's loop.
final class ForwardStream: StreamHandler, DeferredWork {
  typealias Request = NewswireInternalV1.ForwardRequest

  static let writesMax = 1024

  private let call: StreamCall<Request, NewswireInternalV1.ForwardResponse>
  private let calls: BrokerCalls
  private let lane: BrokerLane
  /// Nil until the request has arrived.
  private var unanswered: Int?
  private var unsent = NewswireInternalV1.ForwardResponse()
  private(set) var isOver = false

  init(_ call: StreamCall<Request, NewswireInternalV1.ForwardResponse>, _ calls: BrokerCalls) {
    self.call = call
    self.calls = calls
    lane = calls.lanes.here(call.loop)
  }

  var context: CallContext { call.context }

  func onMessage(_ request: Request) {
    guard !isOver else { return }
    guard unanswered == nil else { return finish(.secondRequest) }
    guard let batches = request.batchesOfEachWrite, (1...Self.writesMax).contains(batches.count) else {
      let message = "1 to \(Self.writesMax) partitions are needed, and sizes for them that add up to that of batches"
      return finish(Status(Refusal(.invalidRequest, message, field: "batches_bytes"), node: calls.nodeName))
    }
    unanswered = batches.count
    Self.countMemory(ofParts: batches.count)
    var write = NewswireV1.ProduceRequest(
      topicID: request.topicID, acks: request.acks, timeout: request.timeout, leaderEpoch: request.leaderEpoch)
    for index in batches.indices {
      write.partition = request.partitions[index]
      write.batches = .bytes(batches[index])
      ProduceOperation.begin(write, for: .forwarded(self, index), calls, on: lane)
    }
  }

  func onHalfClose() { if unanswered == nil { finish(.missingRequest) } }
  func onWritable() {}
  func onClosed(_ end: CallEnd) { isOver = true }

  /// Takes the response to the write at `index`.
  func answer(_ index: Int, _ response: NewswireV1.ProduceResponse) {
    unanswered? -= 1
    Self.countMemory(ofParts: -1)
    guard !isOver else { return }
    unsent.indexes.append(Int32(index))
    unsent.outcomes.append(response.partitions.first ?? NewswireV1.ProducedPartition(error: response.error))
    if unanswered == 0 {
      call.send(unsent)
      finish(.ok)
    } else if unsent.indexes.count == 1 {
      lane.loop.finishLater(self)
    }
  }

  func finishDeferred() {
    guard !isOver else { return }
    call.send(unsent)
    unsent = NewswireInternalV1.ForwardResponse()
  }

  /// Unlike a client's parts, these wait for no `PartBudget`. So they take room in the receive budget.
  private static func countMemory(ofParts parts: Int) { CallContext.countAsReceived(parts * PartBudget.bytesPerPart) }

  private func finish(_ status: Status) {
    isOver = true
    call.finish(status)
  }
}

extension NewswireInternalV1.ForwardRequest {
  /// Nil if the sizes do not match the partitions and the batches.
  fileprivate var batchesOfEachWrite: [ByteSlice]? {
    guard partitions.count == batchesBytes.count else { return nil }
    return batches.slice?.divided(into: batchesBytes)
  }
}
