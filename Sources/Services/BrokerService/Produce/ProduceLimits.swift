internal import Transport

/// The limits for produce requests that a broker's lanes share, instead of having one each.
struct ProduceLimits: Sendable {
  let parts: PartBudget
  let unplanned: HeavyPlans.Backlog
  /// The writes that wait for a leader. They may outlast their calls, so the limits on calls do not bound them.
  let held: MemoryBudget
  /// Each lane's share of the tasks of `RetryTurns`.
  let retriesMax: Int

  init(receivedBytesMax: Int, loopCount: Int) {
    // A single topic gets two thirds of that, which is a quarter.
    parts = PartBudget(bytesMax: receivedBytesMax / 8 * 3)
    unplanned = HeavyPlans.Backlog(loopCount: loopCount)
    held = MemoryBudget(bytesMax: 2 * receivedBytesMax)
    retriesMax = 2048 / loopCount
  }
}
