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
    /// The callers that wait for it. Awaiting the task itself would keep those that have been cancelled.
    var waiting: [ObjectIdentifier: Bell] = [:]
  }

  private static let timeout = Duration.seconds(10)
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
      try await awaitBlock(epoch)
    }
  }

  private func awaitBlock(_ epoch: Int64) async throws {
    let bell = Bell()
    let taking = state.withLock { state -> Task<Void, any Error>? in
      guard state.block.isEmpty else { return nil }
      state.taking = state.taking ?? startTaking(epoch)
      state.waiting[ObjectIdentifier(bell)] = bell
      return state.taking
    }
    guard let taking else { return }
    await bell.wait()
    state.withLock { $0.waiting[ObjectIdentifier(bell)] = nil }
    try Task.checkCancellation()
    try await taking.value
  }

  private func startTaking(_ epoch: Int64) -> Task<Void, any Error> {
    Task {
      defer {
        let bells = state.withLock { state in
          defer { (state.taking, state.waiting) = (nil, [:]) }
          return state.waiting.values
        }
        for bell in bells { bell.ring() }
      }
      try await takeBlock(epoch)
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
