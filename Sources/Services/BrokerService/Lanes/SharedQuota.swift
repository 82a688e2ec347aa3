internal import Model
internal import Partition
internal import Synchronization

/// A quota that is shared by all loops of the broker: even a single partition, which
/// belongs to one loop, may use all of it.
final class SharedQuota: Sendable {
  private let bytesPerSecond: Int
  private let usedUntil = Atomic<Int64>(.min)

  init(bytesPerSecond: Int) { self.bytesPerSecond = bytesPerSecond }

  /// Calls `body` with the current quota, and notes what it takes. Loops do not wait for each other, so several may
  /// overdraw the quota at once; all of that has to be paid off.
  func use(at now: Instant, _ body: (inout ByteQuota) -> Void) {
    var known = usedUntil.load(ordering: .relaxed)
    var quota = quota(known, now)
    let before = quota.usedUntil
    body(&quota)
    let taken = quota.usedUntil - before
    guard taken != .zero else { return }
    var isDone = false
    while !isDone {
      let sum = self.quota(known, now).usedUntil + taken
      (isDone, known) = usedUntil.compareExchange(expected: known, desired: sum.rawValue, ordering: .relaxed)
    }
  }

  private func quota(_ usedUntil: Int64, _ now: Instant) -> ByteQuota {
    ByteQuota(bytesPerSecond: bytesPerSecond, usedUntil: Instant(usedUntil), at: now)
  }
}
