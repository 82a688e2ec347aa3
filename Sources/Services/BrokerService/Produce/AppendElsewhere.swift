internal import Model
internal import Partition
internal import Runtime

/// Carries an append to a partition on another loop, and its outcome back. Belongs to the loop that it was last handed
/// to.
final class AppendElsewhere: AppendCaller, @unchecked Sendable {
  private var write: BatchesToAppend?
  private let place: TopicPartition
  private let owner: LoopBound<BrokerLane>
  private let operation: LoopBound<ProduceOperation>
  private let part: Int
  /// Nil if the write has no order to keep.
  private let convoy: Convoy?
  private var outcome: Result<ProduceAcknowledgement, Refusal>?

  init(
    _ write: BatchesToAppend, to place: TopicPartition, _ owner: LoopBound<BrokerLane>,
    for operation: LoopBound<ProduceOperation>, part: Int, in convoy: Convoy?
  ) {
    self.write = write
    self.place = place
    self.owner = owner
    self.operation = operation
    self.part = part
    self.convoy = convoy
  }

  /// Runs on the partition's loop.
  func begin() {
    guard let write = write.take() else { return }
    if let refusal = convoy?.refusal { return appended(part, .failure(refusal)) }
    owner.value.append(write, to: place, for: self)
  }

  func appended(_: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>) {
    if case .failure(let refusal) = outcome, refusal.reason.comesBeforeAppending { convoy?.turnBack(refusal) }
    self.outcome = outcome
    owner.loop.handOver(to: operation.loop) { self.comeBack() }
  }

  private func comeBack() {
    if let outcome = outcome.take() { operation.value.appended(part, outcome) }
    operation.value.window?.leaveConvoy(to: place)
  }
}
