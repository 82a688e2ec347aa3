internal import Messages
internal import Model
internal import Node
internal import Synchronization
internal import Transport

/// Allocates producer ids from blocks reserved by the coordinator.
final class ProducerIDs: Sendable {
  private struct State {
    var epoch: Int64?
    var block: Range<Int64> = 0..<0
    /// The request for the next block, which all callers share: each is a record in the metadata log.
    var taking: Task<Void, any Error>?
  }

  private static let timeout = Duration.seconds(10)
  /// Callers that have given up go on waiting for the coordinator, so their connections do not limit their number.
  private static let waitingMax = 4096
  private let waitingCount = Atomic(0)
  private let coordinators: Channel
  private let broker: BrokerID
  private let state = Mutex(State())

  init(coordinators: Channel, broker: BrokerID) {
    self.coordinators = coordinators
    self.broker = broker
  }

  func registered(_ epoch: Int64) { state.withLock { $0.epoch = epoch } }

  /// Returns an id that nobody else gets.
  func next() async throws -> ProducerID {
    while true {
      let epoch: Int64?
      let id: Int64?
      (id, epoch) = state.withLock { ($0.block.popFirst(), $0.epoch) }
      // Skip 0, which stands for a caller that forgot to name its producer.
      if id == 0 { continue }
      if let id { return ProducerID(id) }
      guard let epoch else {
        throw Refusal(.coordinatorNotAvailable, "this broker is not registered yet")
      }
      defer { waitingCount.subtract(1, ordering: .relaxed) }
      guard waitingCount.add(1, ordering: .relaxed).oldValue < Self.waitingMax else {
        throw Refusal(.coordinatorNotAvailable, "\(Self.waitingMax) calls are waiting for producer ids")
      }
      try await sharedTaking(epoch)?.value
    }
  }

  /// Nil if a block has arrived meanwhile.
  private func sharedTaking(_ epoch: Int64) -> Task<Void, any Error>? {
    state.withLock { state in
      guard state.block.isEmpty, state.taking == nil else { return state.taking }
      state.taking = Task {
        defer { self.state.withLock { $0.taking = nil } }
        try await takeBlock(epoch)
      }
      return state.taking
    }
  }

  private func takeBlock(_ epoch: Int64) async throws {
    let request = NewswireInternalV1.AllocateProducerIdsRequest(brokerID: broker.rawValue, brokerEpoch: epoch)
    let response: NewswireInternalV1.AllocateProducerIdsResponse
    do {
      response = try await coordinators.unary(
        NewswireInternalV1.BrokerLifecycle.allocateProducerIds, request,
        options: CallOptions(timeout: Self.timeout, waitForReady: true))
    } catch {
      throw error.refusal ?? Refusal(.coordinatorNotAvailable, "cannot get producer ids: \(error.message)")
    }
    let (end, overflow) = response.firstProducerID.addingReportingOverflow(Int64(response.count))
    guard response.firstProducerID >= 0, response.count > 0, !overflow else {
      throw Refusal(.internal, "the coordinator returned no producer ids")
    }
    state.withLock { $0.block = response.firstProducerID..<end }
  }
}
