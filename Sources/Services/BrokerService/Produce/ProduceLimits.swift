/// The limits for produce requests that a broker's lanes share, instead of having one each.
struct ProduceLimits: Sendable {
  let parts: PartBudget
  let unplanned: HeavyPlans.Backlog
  /// Each lane's share of the tasks of `RetryTurns`.
  let retriesMax: Int

  init(receivedBytesMax: Int, loopCount: Int) {
    parts = PartBudget(bytesMax: receivedBytesMax / 4)
    unplanned = HeavyPlans.Backlog(loopCount: loopCount)
    retriesMax = 2048 / loopCount
  }
}
