import Model
import RecordBatch
import SegmentedLog
import Simulation
import Testing

@Suite("Damaged and foreign log folders")
struct DamageTests {
  static let records = LogFile.records(SegmentID(Offset(0))).name

  /// A log of ten batches that was not closed, as after `kill -9`.
  func killed() throws -> (host: SimulatedHost, batches: [[UInt8]]) {
    let host = try SimulatedHost()
    let batches = try (0..<10).map { try host.append(batch(2, bytes: 300, fill: 0x30 + UInt8($0))).bytes }
    try host.perform()
    return (host, batches)
  }

  func opening(_ host: SimulatedHost) -> String {
    do {
      try host.reopen()
      return "opened"
    } catch { return "\(error)" }
  }

  @Test("a tail that was cut short is cut off where the last whole batch ends", arguments: [1, 100, 600])
  func tornTail(missing: Int) throws {
    let (host, batches) = try killed()
    host.disk.files[Self.records]!.current.removeLast(missing)
    let report = try host.reopen()
    #expect(host.log.logEndOffset == Offset(18))
    #expect(report.cutBytes == batches[9].count - missing)
    #expect(report.finding != nil)
    #expect(try host.read(from: Offset(0), bytesMax: 1 << 20)?.bytes == Array(batches.dropLast().joined()))
  }

  @Test("noise behind the last batch is cut off")
  func noise() throws {
    let (host, batches) = try killed()
    var random = Seeded(7)
    host.disk.files[Self.records]!.current += (0..<3000).map { _ in UInt8.random(in: 0...255, using: &random) }
    let report = try host.reopen()
    #expect(report.cutBytes == 3000)
    #expect(try host.read(from: Offset(0), bytesMax: 1 << 20)?.bytes == Array(batches.joined()))
  }

  @Test("a damaged batch with whole ones behind it is refused, and the message says where")
  func damagedMiddle() throws {
    let (host, batches) = try killed()
    host.disk.files[Self.records]!.current[4 * batches[0].count + 100] ^= 1
    let words = opening(host)
    #expect(words.hasPrefix("\(Self.records) is damaged at byte \(4 * batches[0].count): the checksum"))
    #expect(words.contains("offset 10"))
  }

  @Test("a damaged last batch that is there in full length is refused, not cut off")
  func damagedLast() throws {
    let (host, batches) = try killed()
    host.disk.files[Self.records]!.current[9 * batches[0].count + 100] ^= 1
    #expect(opening(host).contains("all of its bytes are there"))
  }

  @Test("a flipped bit among records of zeros is damage, although their sectors look unwritten", arguments: [1, 2])
  func flippedAmongZeros(batch number: Int) throws {
    // The offset, the length, the magic number, the checksum, the rest of the header, and two values.
    for byte in [0, 7, 9, 11, 16, 17, 20, 22, 44, 100, 1500, 2400] {
      let host = try SimulatedHost()
      let size = try (0..<3).map { _ in try host.append(batch(2, bytes: 1200, fill: 0)).bytes.count }[0]
      try host.perform()
      host.disk.files[Self.records]!.current[number * size + byte] ^= 4
      #expect(opening(host).contains("is damaged at byte \(number * size)"), "byte \(byte)")
    }
  }

  @Test("a flipped bit in the last record is damage, although its value ends in zeros")
  func flippedBeforeZeros() throws {
    let host = try SimulatedHost()
    var builder = RecordBatchBuilder()
    builder.append(key: nil, value: [1, 2, 3] + [UInt8](repeating: 0, count: 1000), timestamp: Timestamp(0))
    try host.append(try builder.build())
    try host.perform()
    host.disk.files[Self.records]!.current[69] ^= 8
    #expect(opening(host).contains("is damaged at byte 0"))
  }

  @Test("a lost sector among records of zeros is an unfinished write, even if it held a single bit")
  func lostAmongZeros() throws {
    for value in [[1], [1, 2, 3]] as [[UInt8]] {
      let host = try SimulatedHost()
      var builder = RecordBatchBuilder()
      let zeros = [UInt8](repeating: 0, count: 1100)
      builder.append(key: nil, value: zeros + value + zeros, timestamp: Timestamp(0))
      try host.append(try builder.build())
      try host.append(batch(2, bytes: 300))
      try host.perform()
      host.disk.files[Self.records]!.current.replaceSubrange(1024..<1536, with: zeros.prefix(512))
      try host.reopen()
      #expect(host.log.logEndOffset == .zero)
    }
  }

  @Test("a whole batch of an earlier leader epoch than the one before it is refused, though a sector looks unwritten")
  func earlierEpoch() throws {
    let host = try SimulatedHost()
    let first = try host.append(batch(2, bytes: 300), epoch: 3)
    try host.append(batch(2, bytes: 1200, fill: 0), epoch: 3)
    try host.perform()
    host.disk.files[Self.records]!.current[first.bytes.count + 15] ^= 1
    #expect(opening(host).contains("names leader epoch 2, but follows one of 3"))
  }

  @Test("batches that are read once more for their indexes have to be of the leader epochs that the log remembers")
  func otherEpoch() throws {
    let host = try SimulatedHost()
    try host.append(batch(2, bytes: 300), epoch: 3)
    try host.append(batch(2, bytes: 300), epoch: 4)
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    host.disk.files[LogFile.offsetIndex(SegmentID(Offset(0))).name] = nil
    host.disk.files[Self.records]!.current[15] ^= 1
    #expect(opening(host).contains("names leader epoch 2, but was written in 3"))
  }

  @Test("a last batch that states a wrong length is refused, not taken for an unfinished write")
  func damagedLength() throws {
    for bit in 0..<32 {
      let (host, batches) = try killed()
      host.disk.files[Self.records]!.current[9 * batches[0].count + 8 + bit / 8] ^= 1 << UInt8(bit % 8)
      #expect(opening(host).contains("is damaged"), "bit \(bit)")
    }
  }

  @Test("a flipped bit is damage, although the write behind its batch is torn", arguments: [300, 20_000])
  func flippedBeforeTorn(bytes: Int) throws {
    for (byte, isZeroed) in [(100, true), (11, true), (9, true), (11, false), (9, false)] {
      let host = try SimulatedHost()
      let size = try (0..<3).map { _ in try host.append(batch(2, bytes: bytes)).bytes.count }[0]
      try host.perform()
      var file = host.disk.files[Self.records]!.current
      file[size + byte] ^= 4
      file = file.prefix(2 * size + 70) + [UInt8](repeating: 0, count: isZeroed ? 1024 : 0)
      host.disk.files[Self.records]!.current = file
      #expect(opening(host).contains("is damaged at byte \(size)"), "byte \(byte), zeros: \(isZeroed)")
    }
  }

  @Test("a write that is torn at the last byte of a batch is cut off")
  func tornAtLastByte() throws {
    let host = try SimulatedHost()
    var builder = RecordBatchBuilder()
    builder.append(key: nil, value: [1], headers: [RecordHeader(key: "h", value: [0x55])], timestamp: Timestamp(0))
    let size = try host.append(try builder.build()).bytes.count
    try host.perform()
    host.disk.files[Self.records]!.current.replaceSubrange((size - 1)..., with: [UInt8](repeating: 0, count: 100))
    #expect(try host.reopen().cutBytes == size + 99)
  }

  @Test("a flipped bit in the length of a gap is damage, however many offsets the gap covers")
  func flippedGap() throws {
    let host = try SimulatedHost()
    try host.append(RecordBatchHeader.gap(Offset(0)..<Offset(1_000_000), leaderEpoch: .zero))
    try host.append(batch(2, bytes: 300))
    try host.perform()
    host.disk.files[Self.records]!.current[9] ^= 4
    #expect(opening(host).contains("is damaged at byte 0"))
  }

  @Test("records that pose as thousands of batches do not make a start read them thousands of times")
  func posingBatches() throws {
    final class Counting: RecoveryStorage {
      let disk: SimulatedDisk
      var bytes = 0
      init(_ disk: SimulatedDisk) { self.disk = disk }
      func fileNames() -> [String] { disk.fileNames() }
      func size(of file: LogFile) throws(LogFailure) -> Int? { disk.size(of: file) }
      func invalidateCache(_ file: LogFile, from position: Int) {}
      func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int
      {
        bytes += buffer.count
        return try disk.read(file, at: position, into: buffer)
      }
    }
    var head = Array(batch(1, bytes: 1_200_000).prefix(RecordBatchHeader.byteCount))
    head.withUnsafeMutableBytes { RecordBatchStamp.stamp($0, baseOffset: Offset(5), leaderEpoch: .zero) }
    var builder = RecordBatchBuilder()
    let heads = Array(repeatElement(head, count: 1000).joined())
    builder.append(key: nil, value: heads + [UInt8](repeating: 7, count: 1_300_000), timestamp: Timestamp(0))
    let host = try SimulatedHost()
    try host.append(try builder.build())
    try host.perform()
    host.disk.files[Self.records]!.current.removeLast(100)
    let disk = Counting(host.disk)
    let recovery = Recovery(partition: SimulatedHost.partition, configuration: LogConfiguration(), now: Timestamp(0))
    #expect(try recovery.perform(on: disk).report.cutBytes > 1_300_000)
    #expect(disk.bytes < 100 << 20)
  }

  @Test("a sector that was written in part is an unfinished write and is cut off")
  func tornSector() throws {
    let (host, batches) = try killed()
    let size = host.disk.files[Self.records]!.current.count
    let sectorEnd = size / 512 * 512
    #expect(sectorEnd > 9 * batches[0].count)
    host.disk.files[Self.records]!.current.replaceSubrange(
      sectorEnd - 32..<sectorEnd, with: Array(repeating: 0, count: 32))
    let report = try host.reopen()
    #expect(host.log.logEndOffset == Offset(18))
    #expect(report.cutBytes == batches[9].count)
  }

  @Test("a cut that meets a damaged batch is refused: it could reach further back than it should")
  func damagedBeforeCut() throws {
    let (host, batches) = try killed()
    #expect(try host.log.truncationLookup(to: Offset(16)).perform(on: host.disk).place.offset == Offset(16))
    // The batch with offsets 4 and 5 now claims to extend to offset 4 + 257.
    host.disk.files[Self.records]!.current[2 * batches[0].count + 25] ^= 1
    #expect(throws: LogFailure.self) { try host.log.truncationLookup(to: Offset(16)).perform(on: host.disk) }
  }

  @Test("bytes that were durable at the checkpoint and are gone are refused")
  func shorterThanCheckpoint() throws {
    let (host, _) = try killed()
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    host.disk.files[Self.records]!.current.removeLast()
    #expect(opening(host).contains("had been made durable"))
    host.disk.files[Self.records] = nil
    #expect(opening(host).contains("missing"))
  }

  @Test("index entries that are not in their files yet are no fault of the index", arguments: [false, true])
  func pendingIndexes(isCheckpointing: Bool) throws {
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 500))
    for index in 0..<600 { try host.append(batch(1, bytes: 100, timestamp: Int64(index))) }
    try host.perform()
    if isCheckpointing { host.ask { log, effects in log.close(into: &effects) } }
    guard case .lookUp(let search) = host.log.read(from: Offset(5), bytesMax: 1, below: Offset(600), checked: true)
    else { throw Unexpected(what: "no lookup") }
    #expect(search.start == nil)
    let answer = try search.perform(on: host.disk)
    #expect(answer.batches?.start.offset == Offset(5) && !answer.isIndexWrong)
  }

  @Test("a truncation keeps the index entries that are in the files, although later ones are not")
  func cutWithPendingIndexes() throws {
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 100))
    for index in 0..<300 { try host.append(batch(1, bytes: 100, timestamp: Int64(index))) }
    try host.perform()
    let point = try host.log.truncationLookup(to: Offset(290)).perform(on: host.disk)
    #expect(point.offsetIndexBytes > 0 && point.newest?.timestamp == Timestamp(289))
  }

  @Test("a truncation does not take its newest timestamp from a flipped time index")
  func cutWithFlippedTime() throws {
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 100))
    for index in 0..<20 { try host.append(batch(1, bytes: 100, timestamp: Int64(index))) }
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    let name = LogFile.timeIndex(SegmentID(Offset(0))).name
    for entry in stride(from: 0, to: host.disk.files[name]!.current.count, by: 12) {
      host.disk.files[name]!.current[entry + 1] ^= 1
    }
    let point = try host.log.truncationLookup(to: Offset(15)).perform(on: host.disk)
    #expect(point.newest == TimestampedOffset(timestamp: Timestamp(14), offset: Offset(14)))
  }

  @Test("no flipped bit in a time index hides records, although timestamps repeat and go back")
  func flippedTimeAmongDisorder() throws {
    let times: [Int64] = [10, 20, 30, 40, 100, 200, 100, 300, 100, 200, 400, 300]
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 100))
    for time in times { try host.append(batch(1, bytes: 100, timestamp: time)) }
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    let name = LogFile.timeIndex(SegmentID(Offset(0))).name
    for bit in 0..<host.disk.files[name]!.current.count * 8 {
      host.disk.files[name]!.current[bit / 8] ^= 1 << (bit % 8)
      defer { host.disk.files[name]!.current[bit / 8] ^= 1 << (bit % 8) }
      for wanted: Int64 in [35, 150, 250, 350] {
        let lookUp = host.log.timeLookup(Timestamp(wanted), below: host.log.logEndOffset)
        let found = try lookUp?.perform(on: host.disk, decompressor: nil)
        #expect(found?.offset == times.firstIndex { $0 >= wanted }.map { Offset(Int64($0)) }, "bit \(bit)")
      }
      let point = try host.log.truncationLookup(to: Offset(10)).perform(on: host.disk)
      #expect(point.newest == TimestampedOffset(timestamp: Timestamp(300), offset: Offset(7)), "bit \(bit)")
    }
  }

  @Test("missing index files are made anew")
  func missingIndexes() throws {
    let host = try SimulatedHost(LogConfiguration(indexIntervalBytes: 500))
    for _ in 0..<10 { try host.append(batch(2, bytes: 300)) }
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    let name = LogFile.offsetIndex(SegmentID(Offset(0))).name
    let before = host.disk.files[name]?.current
    host.disk.files[name] = nil
    try host.reopen()
    #expect(before?.isEmpty == false)
    #expect(host.disk.files[name]?.current == before)
    #expect(host.log.logEndOffset == Offset(20))
  }

  @Test("batches that do not lead to the checkpoint's offset are refused, not taken for another log")
  func otherCheckpoint() throws {
    let (host, batches) = try killed()
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    var body = try host.manifestBody()
    #expect(body[35] == 20, "the checkpoint's offset")
    body[35] = 21
    host.disk.files["manifest"]!.current = SealedFile.seal(kind: 0x4e57_4c4d, version: 6, body: body)
    host.disk.files[LogFile.offsetIndex(SegmentID(Offset(0))).name] = nil
    let end = batches.joined().count
    #expect(
      opening(host)
        == "\(Self.records) is damaged at byte \(end): its record batches lead to offset 20 here, "
        + "but the checkpoint has offset 21 at byte \(end)")
  }

  @Test("a folder of another partition, of a newer version or without its manifest is refused")
  func foreignFolders() throws {
    let (host, _) = try killed()
    let manifest = try host.manifestBody()
    let other = TopicPartition(topic: UUID128(high: 9, low: 9), partition: PartitionIndex(0))
    let recovery = Recovery(partition: other, configuration: LogConfiguration(), now: Timestamp(0))
    #expect(throws: LogFailure.wrongFolder("the folder of \(other) holds the log of \(SimulatedHost.partition)")) {
      try recovery.perform(on: host.disk)
    }
    host.disk.files["manifest"]!.current = SealedFile.seal(kind: 0x4e57_4c4d, version: 9, body: manifest)
    #expect(opening(host).contains("version 9"))
    host.disk.files["manifest"] = nil
    #expect(opening(host).contains("missing"))
  }

  @Test("a manifest ends with the high watermark, which a truncation lowers")
  func watermark() throws {
    let (host, _) = try killed()
    host.log.highWatermark = Offset(18)
    host.ask { $0.close(into: &$1) }
    try host.perform()
    let body = try host.manifestBody()
    #expect(body[36] == 9 && body.suffix(8) == [0, 0, 0, 0, 0, 0, 0, 18])
    try host.reopen()
    #expect(host.log.highWatermark == Offset(18))
    let point = try host.log.truncationLookup(to: Offset(10)).perform(on: host.disk)
    host.ask { $0.truncate(to: point, into: &$1) }
    try host.append(batch(20), epoch: 9)
    try host.perform()
    try host.reopen()
    #expect(host.log.highWatermark == point.place.offset)
  }

  @Test("a high watermark that is meant for refused batches does not count for those that take their place")
  func watermarkBeyondEnd() throws {
    let (host, _) = try killed()
    let end = host.log.logEndOffset
    host.log.highWatermark = end + 10
    try host.append(batch(20), epoch: 9)
    #expect(host.log.highWatermark == end)
  }

  @Test("a manifest survives a change anywhere; one in both of its copies is noticed, as is a missing end")
  func changedManifest() throws {
    let (host, _) = try killed()
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    let bytes = host.disk.files["manifest"]!.current
    let manifest = try Manifest(decoding: bytes)
    let half = bytes.count / 2
    let check = host.log.manifestCheck
    #expect(try check.perform(on: host.disk))
    for index in bytes.indices {
      var changed = bytes
      changed[index] ^= 0x40
      #expect(try Manifest(decoding: changed) == manifest)
      host.disk.files["manifest"]!.current = changed
      #expect(try !check.perform(on: host.disk), "it has to be rewritten")
      changed[(index + half) % bytes.count] ^= 0x20
      #expect(throws: LogFailure.self) { try Manifest(decoding: changed) }
      if index != half { #expect(throws: LogFailure.self) { try Manifest(decoding: Array(bytes.prefix(index))) } }
    }
  }

  @Test("a manifest whose last segment has bytes but no offsets is refused, as the next one would take its name")
  func bytesWithoutOffsets() throws {
    let (host, _) = try killed()
    var manifest = try Manifest(decoding: host.disk.files["manifest"]!.current)
    var last = manifest.segments.removeLast()
    (last.id, last.sizeInBytes) = (SegmentID(manifest.checkpointOffset), 0)
    manifest.segments.append(last)
    #expect(try Manifest(decoding: manifest.encoded()) == manifest)
    manifest.segments[manifest.segments.count - 1].sizeInBytes = 1
    #expect(throws: LogFailure.self) { try Manifest(decoding: manifest.encoded()) }
  }

  @Test("a manifest with a right checksum and any content never traps", arguments: 0..<20)
  func forgedManifest(seed: UInt64) throws {
    var random = Seeded(seed)
    let (host, _) = try killed()
    let body = try host.manifestBody()
    var refused = 0
    for _ in 0..<200 {
      var forged = body
      for _ in 0..<Int.random(in: 1...6, using: &random) {
        forged[Int.random(in: 16..<forged.count, using: &random)] = UInt8.random(in: 0...255, using: &random)
      }
      host.disk.files["manifest"]!.current = SealedFile.seal(kind: 0x4e57_4c4d, version: 6, body: forged)
      let recovery = Recovery(
        partition: SimulatedHost.partition, configuration: LogConfiguration(), now: Timestamp(0))
      do { _ = try recovery.perform(on: host.disk) } catch { refused += 1 }
    }
    #expect(refused > 0)
  }

  @Test("index files of any content never trap and never mislead", arguments: 0..<40)
  func noisyIndexes(seed: UInt64) throws {
    var random = Seeded(seed)
    let host = try SimulatedHost(LogConfiguration(segmentBytesMax: 3000, indexIntervalBytes: 100))
    var expected = Expected()
    for index in 0..<60 {
      let (place, bytes) = try host.append(batch(1, timestamp: Int64(index)))
      try expected.append(place, bytes)
    }
    host.ask { log, effects in log.close(into: &effects) }
    try host.perform()
    for name in host.disk.fileNames() where name.contains("index") {
      for place in host.disk.files[name]!.current.indices where Int.random(in: 0..<8, using: &random) == 0 {
        host.disk.files[name]!.current[place] = UInt8.random(in: 0...255, using: &random)
      }
    }
    try host.reopen()
    try expected.check(host, using: &random)
    for _ in 0..<20 {
      let wanted = Int64.random(in: 0..<60, using: &random)
      let found = try host.log.timeLookup(Timestamp(wanted), below: Offset(60))?.perform(
        on: host.disk, decompressor: nil)
      #expect(found == TimestampedOffset(timestamp: Timestamp(wanted), offset: Offset(wanted)))
    }
  }

  @Test("only a log's own file names are taken for its files")
  func fileNames() {
    for file in LogFile.segment(SegmentID(Offset(1234))) + [.manifest, .epochs] {
      #expect(LogFile(name: file.name) == file)
    }
    #expect(LogFile.records(SegmentID(Offset(1234))).name == "00000000000000001234.log")
    for name in ["", ".log", "1.log", "00000000000000001234.log.deleted", "0000000000000000123a.log", "manifest.new"] {
      #expect(LogFile(name: name) == nil)
    }
    #expect(LogFile(name: "99999999999999999999.log") == nil)
  }
}
