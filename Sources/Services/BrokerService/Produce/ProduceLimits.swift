/// The limits for produce requests that a broker's lanes share, instead of having one each.
struct ProduceLimits: Sendable {
  let parts: PartBudget
  let unplanned: HeavyPlans.Backlog
  /// Each lane's share of the tasks of `RetryTurns`.
  let retriesMax: Int

  init(receivedBytesMax: Int, loopCount: Int) {
    // A single topic gets two thirds of that, which is a quarter.
    parts = PartBudget(bytesMax: receivedBytesMax / 8 * 3)
    unplanned = HeavyPlans.Backlog(loopCount: loopCount)
    retriesMax = 2048 / loopCount
  }
}
