import Model
import SegmentedLog
import Simulation
import Testing

@Suite("Leader epochs after the checkpoint")
struct EpochFileTests {
  private static let records = LogFile.records(SegmentID(.zero)).name

  /// A log that was not closed, with one record in each of these epochs.
  private func killed(_ epochs: [Int32]) throws -> SimulatedHost {
    let host = try SimulatedHost()
    for epoch in epochs { try host.append(batch(), epoch: epoch) }
    try host.perform()
    return host
  }

  /// True if the log does not open while a bit of that batch's epoch is flipped.
  private func refusesFlip(_ host: SimulatedHost, batch index: Int, bit: Int = 0) -> Bool {
    func flip() { host.disk.files[Self.records]!.current[index * batch().count + 15 - bit / 8] ^= 1 << (bit % 8) }
    flip()
    defer { flip() }
    do { try host.reopen() } catch { if case .damaged = error { return true } }
    return false
  }

  private func cut(_ host: SimulatedHost, to offset: Int64) throws {
    let point = try host.log.truncationLookup(to: Offset(offset)).perform(on: host.disk)
    host.ask { log, effects in log.truncate(to: point, into: &effects) }
  }

  @Test(
    "any flipped bit in any batch's epoch is damage", arguments: [[0, 0], [0, 0, 1, 1, 2, 2, 4], [6]] as [[Int32]])
  func flipped(epochs: [Int32]) throws {
    let host = try killed(epochs)
    for index in epochs.indices {
      for bit in 0..<32 { #expect(refusesFlip(host, batch: index, bit: bit), "batch \(index), bit \(bit)") }
    }
    try host.reopen()
    #expect(host.log.logEndOffset == Offset(Int64(epochs.count)))
  }

  @Test("the file is written before the first batch of each epoch but 0")
  func order() throws {
    let host = try SimulatedHost()
    for epoch: Int32 in [0, 0, 2, 2, 3] { try host.append(batch(), epoch: epoch, sync: false) }
    let kinds = host.queue.map { if case .writeEpochs = $0.effect { "E" } else { "b" } }
    #expect(kinds.joined() == "bbEbbEb")
  }

  @Test("the file is one sector with two copies")
  func bytes() throws {
    let entries: [UInt8] = [0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 4, 0, 0, 0, 0, 0, 0, 0, 2]
    let copy = SealedFile.seal(kind: 0x4e57_4c45, version: 1, body: entries + repeatElement(0, count: 212))
    #expect(try killed([3, 3, 260]).disk.files["epochs"]?.current == copy + copy)
    #expect(2 * copy.count == SimulatedDisk.sector)
  }

  @Test("epochs that do not fit into the file are covered by a checkpoint", arguments: [19, 20, 21, 38, 39, 60])
  func many(count: Int32) throws {
    let host = try killed((1...count).map { 2 * $0 })
    let scannedCount = try host.reopen().scannedBytes / batch().count
    #expect((scannedCount == count) == (count == 19))
    for index in (0..<Int(count)).suffix(scannedCount) { #expect(refusesFlip(host, batch: index)) }
  }

  @Test(
    "a power failure at any step of going back to an earlier epoch is no damage", arguments: 0..<20 as Range<UInt64>)
  func powerFailure(seed: UInt64) throws {
    var random = Seeded(seed)
    for steps in 0...16 {
      let host = try killed([0, 5, 5])
      host.ask { log, effects in log.rewriteManifest(into: &effects) }
      try host.perform()
      try cut(host, to: 1)
      for epoch: Int32 in [0, 0, 4] { try host.append(batch(), epoch: epoch) }
      // A failed sync leaves a write half done.
      host.disk.failingSync = seed < 12 ? Int(seed) : nil
      try host.perform(steps)
      host.disk.failingSync = nil
      host.disk.losePower(using: &random)
      #expect(throws: Never.self) { try host.reopen() }
    }
  }

  @Test("an epoch whose first batch was never written is forgotten", arguments: [false, true])
  func unused(isDiskFull: Bool) throws {
    let host = try killed([2])
    if isDiskFull { host.disk.bytesMax = host.disk.usedBytes }
    try host.append(batch(), epoch: 3)
    try host.perform(isDiskFull ? .max : 1)
    host.disk.bytesMax = .max
    if !isDiskFull { try host.reopen() }
    try host.append(batch(), epoch: 2)
    try host.perform()
    #expect(refusesFlip(host, batch: 1))
    try host.reopen()
    #expect(host.log.logEndOffset == Offset(2))
  }

  @Test("a flipped bit in the file itself costs nothing, and the scrub mends it")
  func rot() throws {
    for position in 0..<512 {
      let host = try killed([2])
      let intact = host.disk.files["epochs"]?.current
      #expect(try host.log.manifestCheck.perform(on: host.disk))
      host.disk.files["epochs"]?.current[position] ^= 1 << (position % 8)
      #expect(refusesFlip(host, batch: 0))
      try host.reopen()
      #expect(try !host.log.manifestCheck.perform(on: host.disk))
      host.ask { log, effects in log.rewriteManifest(into: &effects) }
      try host.perform()
      #expect(host.disk.files["epochs"]?.current == intact)
    }
  }

  @Test("the scrub notices that the file is missing, but not before it has been written")
  func missing() throws {
    let host = try killed([0])
    try host.append(batch(), epoch: 2)
    #expect(try host.log.manifestCheck.perform(on: host.disk))
    try host.perform()
    host.disk.files["epochs"] = nil
    #expect(try !host.log.manifestCheck.perform(on: host.disk))
  }

  @Test("a file that a full disk has left empty counts as none")
  func empty() throws {
    let host = try killed([0])
    host.disk.bytesMax = host.disk.usedBytes
    try host.append(batch(), epoch: 1)
    try host.perform()
    #expect(try host.log.manifestCheck.perform(on: host.disk))
    #expect(refusesFlip(host, batch: 0))
  }

  /// A log in epochs 0 and 2, just opened, as a program without the file has left it. A `stale` one may be there.
  private func upgraded(stale: SimulatedDisk.File? = nil) throws -> SimulatedHost {
    let host = try killed([0, 2])
    host.disk.files["epochs"] = stale
    let manifest = SealedFile.seal(kind: 0x4e57_4c4d, version: 6, body: try host.manifestBody())
    host.disk.files["manifest"]?.current = manifest
    try host.reopen()
    return host
  }

  @Test("an older log is checked from its next batch and checkpoint on", arguments: [false, true])
  func older(wasDowngraded: Bool) throws {
    let host = try upgraded(stale: wasDowngraded ? killed([1]).disk.files["epochs"] : nil)
    try host.append(batch(), epoch: 2)
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    try host.reopen()
    try host.append(batch(), epoch: 2)
    try host.perform()
    #expect(refusesFlip(host, batch: 3))
  }

  @Test("an older log opens after a crash at any step of its first truncation", arguments: 0...5)
  func olderCut(steps: Int) throws {
    let host = try upgraded()
    try cut(host, to: 1)
    try host.perform(steps)
    #expect(throws: Never.self) { try host.reopen() }
  }
}
