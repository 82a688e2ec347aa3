internal import Model
internal import Partition
internal import Runtime

/// Carries an append to a partition on another loop, and its outcome back. Belongs to the loop that it was last handed
/// to.
final class AppendElsewhere: AppendCaller, @unchecked Sendable {
  private var write: BatchesToAppend?
  private let place: TopicPartition
  private let owner: LoopBound<BrokerLane>
  private let caller: LoopBound<any AppendCaller>
  private let part: Int
  /// Both are nil if the write has no order to keep.
  private let window: ProduceOperation.Window?
  private let convoy: Convoy?
  private var outcome: Result<ProduceAcknowledgement, Refusal>?

  init(
    _ write: BatchesToAppend, to place: TopicPartition, _ owner: LoopBound<BrokerLane>,
    for caller: LoopBound<any AppendCaller>, part: Int, in window: ProduceOperation.Window?
  ) {
    self.write = write
    self.place = place
    self.owner = owner
    self.caller = caller
    self.part = part
    self.window = window
    convoy = window?.joinConvoy(to: place)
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
    owner.loop.handOver(to: caller.loop) { self.comeBack() }
  }

  private func comeBack() {
    if let outcome = outcome.take() { caller.value.appended(part, outcome) }
    window?.leaveConvoy(to: place)
  }
}

extension BrokerLanes {
  /// Appends to the replica of `place`, whichever loop owns it. Call it on `loop`, where `caller` is told the outcome.
  func append(
    _ write: BatchesToAppend, to place: TopicPartition, from loop: EventLoop, for caller: any AppendCaller,
    part: Int = 0, in window: ProduceOperation.Window? = nil
  ) {
    let owner = owner(of: place)
    guard owner.loop !== loop else { return owner.value.append(write, to: place, for: caller, part: part) }
    let append = AppendElsewhere(write, to: place, owner, for: LoopBound(caller, on: loop), part: part, in: window)
    loop.handOver(to: owner.loop) { append.begin() }
  }
}
