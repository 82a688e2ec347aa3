internal import Bytes
internal import Model
internal import Partition
internal import Runtime

/// Carries an append to a partition on another loop, and its outcome back. Belongs to the loop that it was last handed
/// to, and is reused by the caller's.
final class CrossLoopAppend: AppendCaller, @unchecked Sendable {
  private let home: EventLoop
  private var write: BatchesToAppend?
  private var place: TopicPartition
  private var owner: LoopBound<BrokerLane>
  /// Only for `home`, like `window`.
  private var caller: (any AppendCaller)?
  private var part = 0
  /// Both are nil if the write has no order to keep.
  private var window: ProduceOperation.Window?
  private var convoy: Convoy?
  private var refusal: Refusal?
  private var outcome: Result<ProduceAcknowledgement, Refusal>?

  fileprivate init(from home: EventLoop, to place: TopicPartition, _ owner: LoopBound<BrokerLane>) {
    self.home = home
    self.place = place
    self.owner = owner
  }

  fileprivate func carry(
    _ write: BatchesToAppend, to place: TopicPartition, _ owner: LoopBound<BrokerLane>, for caller: any AppendCaller,
    part: Int, in window: ProduceOperation.Window?, refusedWith refusal: Refusal?
  ) {
    self.refusal = refusal
    self.write = write
    self.place = place
    self.owner = owner
    self.caller = caller
    self.part = part
    self.window = window
    convoy = window?.joinConvoy(to: place)
    home.handOver(to: owner.loop) { self.arrive() }
  }

  private func arrive() {
    guard let write = write.take() else { return }
    if let refusal = convoy?.refusal ?? refusal { return appended(part, .failure(refusal)) }
    owner.value.append(write, to: place, for: self)
  }

  func appended(_: Int, _ outcome: Result<ProduceAcknowledgement, Refusal>) {
    if case .failure(let refusal) = outcome, refusal.reason.comesBeforeAppending { convoy?.turnBack(refusal) }
    self.outcome = outcome
    owner.loop.handOver(to: home) { self.comeBack() }
  }

  func slowDown(to pace: WriteThrottle) { owner.loop.handOver(to: home) { self.caller?.slowDown(to: pace) } }

  private func comeBack() {
    if let outcome = outcome.take() { caller.take()?.appended(part, outcome) }
    window.take()?.leaveConvoy(to: place)
  }
}

extension BrokerLanes {
  /// Appends to the replica of `place`, whichever loop owns it. Call it on `lane`, where `caller` is told the outcome.
  /// A write with a `refusal` is only carried to another loop and back.
  func append(
    _ write: BatchesToAppend, to place: TopicPartition, from lane: BrokerLane, for caller: any AppendCaller,
    part: Int = 0, in window: ProduceOperation.Window? = nil, refusedWith refusal: Refusal? = nil
  ) {
    guard let owner = owner(of: place, otherThan: lane) else {
      return lane.append(write, to: place, for: caller, part: part)
    }
    let spares = lane.produceSpares
    let carrier = spares.carriers.take(or: CrossLoopAppend(from: lane.loop, to: place, owner))
    carrier.carry(write, to: place, owner, for: caller, part: part, in: window, refusedWith: refusal)
  }
}
