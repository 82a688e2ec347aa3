internal import Bytes
internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// Puts the records of small `Produce` calls that arrive in the same tick into one batch for each partition. Belongs to
/// a lane's loop.
///
/// No call waits for others: a batch is appended when the tick ends, or forwarded if another broker leads.
final class SharedBatches: DeferredWork {
  /// The batches of this tick, oldest first.
  private var gathered: [SharedBatch] = []
  /// The last of them for each partition.
  private var latest: [TopicPartition: SharedBatch] = [:]
  /// When the tick's first call arrived.
  private var now = Timestamp(0)

  /// Adds the request's records to a batch, which will answer the call. Returns false if the request is not fit for that.
  func add(
    _ request: NewswireV1.ProduceRequest, _ call: SharedBatch.Call, _ calls: BrokerCalls,
    on lane: BrokerLane
  ) -> Bool {
    if gathered.isEmpty { now = wallClock() }
    guard let small = SmallRequest(request, on: lane, at: now) else { return false }
    var origin: SharedOrigin?
    if small.leader != calls.id {
      origin = SharedOrigin(call.context, until: lane.loop.now + small.patience)
      if origin == nil { return false }
    }
    small.takeTurn(on: lane)
    batch(for: small, from: origin, calls, on: lane).add(request, bytesMax: small.bytes, for: call, at: now)
    return true
  }

  private func batch(
    for request: SmallRequest, from origin: SharedOrigin?, _ calls: BrokerCalls, on lane: BrokerLane
  ) -> SharedBatch {
    if let batch = latest[request.place], batch.admit(request, from: origin, calls) { return batch }
    if gathered.isEmpty { lane.loop.finishLater(self) }
    let spares = lane.produceSpares
    let batch = spares.sharedBatches.take(or: SharedBatch(request, calls, on: lane))
    batch.begin(with: request, from: origin, calls)
    gathered.append(batch)
    latest[request.place] = batch
    return batch
  }

  func finishDeferred() { appendAll() }

  /// Appends the batches gathered so far.
  func appendAll() {
    for batch in gathered { latest[batch.place] = nil }
    for batch in gathered { batch.append() }
    gathered.removeAll(keepingCapacity: true)
  }
}
