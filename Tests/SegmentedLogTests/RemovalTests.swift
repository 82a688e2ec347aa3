import Model
import SegmentedLog
import Simulation
import Testing

/// Each test begins with eight batches in four segments, on a disk that has just become full.
@Suite("Removing segments from a full disk")
struct RemovalTests {
  private let host: SimulatedHost

  init() throws {
    host = try SimulatedHost(
      LogConfiguration(segmentBytesMax: 2 * batch().count, checkpointBytes: 256, retentionAge: nil))
    for _ in 0..<8 { try host.append(batch()) }
    try host.perform()
    host.disk.bytesMax = 0
  }

  private var filesCount: Int { host.disk.fileNames().count { $0.hasSuffix(".log") } }

  private func retain(batches: Int) {
    host.log.configuration.retentionBytes = batches * batch().count
    host.ask { log, effects in log.applyRetention(now: host.now, highWatermark: Offset(8), into: &effects) }
  }

  /// Retention gives up the first two segments, and fails. Then there is room again.
  private func putOffRemoval() throws {
    retain(batches: 3)
    try host.perform()
    #expect(host.failures.count == 1 && filesCount == 4)
    host.disk.bytesMax = .max
  }

  private func restart(at offset: Int64) {
    host.ask { log, effects in log.restart(at: Offset(offset), now: host.now, into: &effects) }
  }

  /// Performs the effects up to the first manifest, and that one too unless `isIncluded` is false.
  private func performUpToManifest(isIncluded: Bool = true) throws {
    let first = try #require(host.queue.firstIndex { if case .replaceManifest = $0.effect { true } else { false } })
    try host.perform(isIncluded ? first + 1 : first)
  }

  @Test(
    "a segment is closed in time for retention",
    arguments: [
      ("delete", "1000", 600), ("delete", "3600000", 3600), ("delete", "-1", 604_800), ("compact", "1000", 604_800),
    ])
  func rollsForRetention(policy: String, retention: String, seconds: Int) throws {
    let topic = try TopicConfiguration(overrides: ["cleanup.policy": policy, "retention.ms": retention])
    #expect(LogConfiguration(topic).segmentAgeMax == .seconds(seconds))
  }

  @Test("they go with the next manifest that the disk takes, whatever that is written for")
  func withNextManifest() throws {
    try putOffRemoval()
    try host.append(batch())
    host.ask { log, effects in log.takeCheckpoint(into: &effects) }
    try host.perform()
    #expect(filesCount == 3 && host.log.segmentsCount == 3)
  }

  @Test("they go even if the write behind that manifest fills the disk again")
  func beforeNextWrite() throws {
    try putOffRemoval()
    host.ask { log, effects in log.mend(into: &effects) }
    try host.append(batch())
    try performUpToManifest()
    host.disk.bytesMax = 0
    try host.perform()
    #expect(host.failures.count == 2)
    #expect(host.disk.fileNames().allSatisfy { !$0.hasPrefix("\(SegmentID(.zero))") })
  }

  @Test("a retry that is refused with a write before it is repeated ahead of all further writes")
  func behindFailingWrite() throws {
    try putOffRemoval()
    host.disk.bytesMax = 0
    try host.append(batch())
    host.ask { log, effects in log.mend(into: &effects) }
    try host.perform(host.queue.count)
    #expect(host.failures.count == 2 && host.queue.first?.effect == .releaseReserve)
    host.disk.bytesMax = .max
    try host.perform()
    #expect(host.disk.fileNames().min()?.hasPrefix("\(SegmentID(Offset(4)))") == true && !host.log.needsRepair)
  }

  @Test("it is repeated only once, so that a disk without a reserve is left in peace")
  func repeatedOnce() throws {
    retain(batches: 3)
    try host.perform()
    host.ask { log, effects in log.mend(into: &effects) }
    try host.perform(100)
    #expect(host.failures.count == 3 && host.queue.isEmpty && host.log.needsRepair)
  }

  @Test("retries do not pile up behind a slow disk", arguments: [3, 0])
  func oneRetryAtATime(batches: Int) throws {
    retain(batches: batches)
    try host.perform()
    host.ask { log, effects in log.mend(into: &effects) }
    let count = host.queue.count
    host.ask { log, effects in log.mend(into: &effects) }
    #expect(count > 0 && host.queue.count == count)
    try host.perform()
    host.disk.bytesMax = .max
    host.ask { log, effects in log.mend(into: &effects) }
    try host.perform()
    #expect(filesCount == host.log.segmentsCount && !host.log.needsRepair)
  }

  @Test("a manifest lets go only what it does not name itself")
  func onlyUnnamed() throws {
    retain(batches: 5)
    try host.perform()
    host.disk.bytesMax = .max
    host.ask { log, effects in log.mend(into: &effects) }
    retain(batches: 3)
    try performUpToManifest()
    host.disk.bytesMax = 0
    try host.perform()
    let count = filesCount
    try host.reopen()
    #expect(count >= host.log.segmentsCount)
    #expect(try host.read(from: host.log.logStartOffset) != nil)
  }

  @Test(
    "a restart takes over the removals that are under way, whose failure no longer counts", arguments: [false, true])
  func takenOver(fromRestart: Bool) throws {
    if fromRestart { restart(at: 20) } else { retain(batches: 3) }
    let count = host.queue.count
    restart(at: 30)
    try host.perform(count)
    #expect(host.failures.count == 1)
    host.disk.bytesMax = .max
    try host.perform()
    #expect(filesCount == 1 && host.log.logStartOffset == Offset(30))
  }

  @Test("a restart leaves them alone while the manifest on disk names them")
  func stillNamed() throws {
    try putOffRemoval()
    restart(at: 0)
    try performUpToManifest(isIncluded: false)
    try host.reopen()
    #expect(host.log.logStartOffset == .zero && host.log.logEndOffset == Offset(8))
  }

  @Test("a retention of no bytes takes the active segment too")
  func everything() throws {
    host.disk.bytesMax = .max
    retain(batches: 0)
    try host.perform()
    #expect(filesCount == 1 && host.log.logStartOffset == Offset(8))
  }

  @Test("a cut that removes nothing gets the reserve too")
  func stalledCut() throws {
    let point = try host.log.truncationLookup(to: Offset(7)).perform(on: host.disk)
    host.ask { log, effects in log.truncate(to: point, into: &effects) }
    try host.perform()
    host.ask { log, effects in log.mend(into: &effects) }
    #expect(host.queue.first?.effect == .releaseReserve)
  }

  @Test("those that are gone are not waited for when a later manifest fails")
  func gone() throws {
    host.disk.bytesMax = .max
    retain(batches: 3)
    let count = host.queue.count
    try host.append(batch())
    try host.perform(count)
    host.disk.bytesMax = 0
    try host.perform()
    #expect(!host.failures.isEmpty && !host.log.needsRepair)
  }

  @Test("a new segment of the same name stays")
  func sameName() throws {
    try putOffRemoval()
    restart(at: 0)
    let last = try (0..<3).map { _ in try host.append(batch()) }[2]
    try host.perform()
    try host.reopen()
    #expect(try host.read(from: Offset(2))?.bytes == last.bytes)
  }
}
