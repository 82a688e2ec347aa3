internal import Model
internal import RecordBatch

/// Scans the log beyond its checkpoint, adds the intact batches, and tells a torn tail from damage.
struct TailScan {
  private(set) var log: SegmentedLog
  /// Where to start: at the checkpoint, or at the start of the segment if its indexes must be rebuilt.
  let start: LogPosition
  /// Everything before this position was durable, so any fault there is damage.
  let checkpoint: LogPosition
  /// The epochs in which the batches after the checkpoint were written, as far as they are known.
  let epochs: LeaderEpochHistory
  /// The current time.
  let openedAt: Timestamp

  /// The number of zero bytes at the end of a sector that indicates a partial write. Batches rarely have that many in a
  /// row.
  private static let tornBytesMin = 16
  private static let sectorBytes = 512

  /// Creates a scan from `start` on; the checkpoint is the end of `log`.
  init(log: SegmentedLog, start: LogPosition, epochs: LeaderEpochHistory, now: Timestamp) {
    self.log = log
    self.start = start
    self.epochs = epochs
    checkpoint = log.end
    openedAt = now
  }

  /// Scans to the end of the file. Returns why the tail must be cut off, or nil.
  mutating func run(on storage: some LogStorage, recordsSize: Int) throws(LogFailure) -> String? {
    var scanner = SegmentScanner(
      storage: storage, segment: start.segment, end: recordsSize, windowBytes: 1 << 20)
    var place = start
    while true {
      try refuseOtherOffset(at: place)
      let finding: String
      switch try scanner.batch(at: place.position, expected: place.offset) {
      case .end: return nil
      case .invalid(let words): finding = words
      case .batch(let header):
        if header.nextOffset - start.segment.base > Int64(Int32.max) {
          finding = "a record batch reaches to offset \(header.nextOffset), too far for its segment"
        } else if try scanner.isChecksumValid(header, at: place.position) {
          try refuseOtherEpoch(header, at: place)
          log.takeIn(header, at: place, now: openedAt)
          place.pass(header)
          continue
        } else {
          finding = "the checksum of the record batch with offset \(header.baseOffset) is wrong"
        }
      }
      try refuseDamage(at: place, finding, &scanner)
      return "\(finding); \(recordsSize - place.position) bytes of an unfinished write were cut off"
    }
  }

  /// Throws if the batches up to the checkpoint do not end at its offset.
  private func refuseOtherOffset(at place: LogPosition) throws(LogFailure) {
    guard place.position >= checkpoint.position, log.end == checkpoint, place != checkpoint else { return }
    throw .damaged(
      at: place,
      "its record batches lead to offset \(place.offset) here, but the checkpoint has offset "
        + "\(checkpoint.offset) at byte \(checkpoint.position)")
  }

  /// Throws if an intact batch has a wrong leader epoch, which its checksum does not cover.
  private func refuseOtherEpoch(_ header: RecordBatchHeader, at place: LogPosition) throws(LogFailure) {
    let isAfterCheckpoint = place.position >= checkpoint.position
    let finding: String
    switch (header.leaderEpoch, (isAfterCheckpoint ? epochs : log.epochs).epoch(at: place.offset), log.epochs.latest) {
    case (nil, _, _): finding = "the record batch with offset \(place.offset) has no leader epoch"
    case (let epoch?, _, let latest?) where isAfterCheckpoint && epoch < latest:
      finding = "the record batch with offset \(place.offset) names leader epoch \(epoch), but follows one of \(latest)"
    case (let epoch?, let known?, _) where epoch != known:
      finding = "the record batch with offset \(place.offset) names leader epoch \(epoch), but was written in \(known)"
    default: return
    }
    throw .damaged(at: place, finding)
  }

  /// Throws unless the fault at `place` can result from a power failure during writes that were never synced.
  ///
  /// A torn write leaves the file too short, or with sectors that were never or only partly written and read as zeros.
  /// A complete batch with wrong bytes, or a fault followed by intact batches, is damage: the batch was once intact and
  /// may have been acknowledged.
  private func refuseDamage<Storage>(
    at place: LogPosition, _ finding: String, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) {
    let file = LogFile.records(place.segment).name
    guard place.position >= checkpoint.position else {
      throw .damaged(file: file, position: place.position, finding: "\(finding), in bytes that had been made durable")
    }
    if let next = try scanner.nextWhole(after: place), try !looksTorn(from: place, to: next.position, &scanner) {
      throw .damaged(
        file: file, position: place.position,
        finding: "\(finding), but whole record batches follow from offset \(next.offset) on; they were not skipped")
    }
    // A torn write after the batch explains nothing within it.
    guard let end = try end(ofBatchAt: place, &scanner), try !looksTorn(from: place, to: end, &scanner) else { return }
    throw .damaged(
      file: file, position: place.position,
      finding: "\(finding), although all of its bytes are there; it may have been acknowledged and was not cut off")
  }

  /// Where the expected batch ends, if it seems to be there in full length.
  private func end<Storage>(
    ofBatchAt place: LogPosition, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> Int? {
    guard let head = try Head(at: place, &scanner) else { return nil }
    let (length, checksum) = (head.length, head.checksum)
    func end(_ length: Int32) -> Int { place.position + RecordBatchHeader.uncountedBytes + Int(length) }
    let possible = place.position + RecordBatchHeader.byteCount...scanner.end
    // The checksum does not cover the length, so it can identify the correct one.
    for end in [scanner.end] + (0..<32).map({ end(length ^ 1 << $0) }) where possible.contains(end) {
      if try scanner.checksum(from: place.position + RecordBatchHeader.checkedFrom, to: end) == checksum { return end }
    }
    let (isOffsetRight, isMagicRight) = (head.offset == place.offset.rawValue, head.magic == RecordBatchHeader.magic)
    guard end(length) >= possible.lowerBound else { return isOffsetRight && isMagicRight ? scanner.end : nil }
    return possible.contains(end(length)) && (isOffsetRight || isMagicRight) ? end(length) : nil
  }

  /// True if an unwritten sector explains the fault. Records may contain zeros too, so the checksum is used to test
  /// whether the batch up to `end` just has one flipped bit.
  private func looksTorn<Storage>(
    from place: LogPosition, to end: Int, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> Bool {
    let checkedFrom = place.position + RecordBatchHeader.checkedFrom
    guard try hasUnwrittenSector(from: place, to: end, &scanner) else {
      return try lacksLastByte(from: place, to: end, &scanner)
    }
    guard end - place.position >= RecordBatchHeader.byteCount, let head = try Head(at: place, &scanner),
      let found = try scanner.checksum(from: checkedFrom, to: end)
    else { return true }
    let difference = found ^ head.checksum
    if difference.nonzeroBitCount <= 1 {
      // The fault is in front of the checked bytes.
      guard Self.sectorEnd(of: place.position) <= checkedFrom else { return false }
      return try hasUnwrittenSector(from: place, to: place.position + 1, &scanner)
    }
    // The larger a torn batch, the more likely some bit seems to explain it.
    let isSmall = end - checkedFrom <= 16 << 10
    guard place.position + RecordBatchHeader.uncountedBytes + Int(head.length) == end,
      try isSmall ? true : hasZerosOfItsOwn(from: place.position + RecordBatchHeader.byteCount, to: end, &scanner),
      let flipped = CRC32C.flippedByte(among: end - checkedFrom, difference: difference).map({ checkedFrom + $0 })
    else { return true }
    // A sector that held a single set bit may have been lost, too.
    return try scanner.withBytes(at: flipped, count: Self.sectorEnd(of: flipped) - flipped) {
      $0.allSatisfy { $0 == 0 }
    }
  }

  /// True if the batch up to `end` is whole but for its last byte, with which the zeros of a torn write begin.
  private func lacksLastByte<Storage>(
    from place: LogPosition, to end: Int, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> Bool {
    let areZeros = try scanner.withBytes(at: end - 1, count: Self.sectorEnd(of: end - 1) - end + 1) {
      $0.count >= Self.tornBytesMin && $0.allSatisfy { $0 == 0 }
    }
    guard areZeros, end - place.position >= RecordBatchHeader.byteCount, let head = try Head(at: place, &scanner),
      let found = try scanner.checksum(from: place.position + RecordBatchHeader.checkedFrom, to: end)
    else { return false }
    func checksum(_ byte: UInt8) -> UInt32 { withUnsafeBytes(of: byte) { CRC32C.checksum(of: $0) } }
    return (1...255).contains { checksum($0) ^ checksum(0) == found ^ head.checksum }
  }

  /// True if zeros like those of a torn write are followed by other bytes in their sector, which no torn write leaves.
  private func hasZerosOfItsOwn<Storage>(
    from start: Int, to end: Int, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> Bool {
    var position = start
    while position < end {
      let count = Self.sectorEnd(of: position) - position
      let hasThem = try scanner.withBytes(at: position, count: count) { bytes in
        var zeros = 0
        return bytes.contains { byte in
          defer { zeros = byte == 0 ? zeros + 1 : 0 }
          return byte != 0 && zeros >= Self.tornBytesMin
        }
      }
      if hasThem { return true }
      position += count
    }
    return false
  }

  private static func sectorEnd(of position: Int) -> Int { (position / sectorBytes + 1) * sectorBytes }

  /// True if a sector between the two positions was not completely written: all of it, its part within the range, or
  /// its end is zeros. Zeros from the range's last byte on do not count: they may belong to the next write.
  private func hasUnwrittenSector<Storage>(
    from place: LogPosition, to end: Int, _ scanner: inout SegmentScanner<Storage>
  ) throws(LogFailure) -> Bool {
    var position = place.position
    while position < end {
      let sectorEnd = min(Self.sectorEnd(of: position), scanner.end)
      let zeros = try scanner.withBytes(at: position, count: sectorEnd - position) { bytes in
        bytes.reversed().prefix { $0 == 0 }.count
      }
      let isZero = zeros == sectorEnd - position
      let isWhole = sectorEnd - position == Self.sectorBytes
      let isFirst = position == place.position && hadToBeWritten(place, sectorEnd)
      // The last byte of a batch without headers is always zero.
      let isLast = sectorEnd == scanner.end && sectorEnd - position >= 2
      let isCutShort = zeros >= Self.tornBytesMin && sectorEnd - zeros < end - 1
      if isCutShort || isZero && (isWhole || isFirst || isLast) { return true }
      position = sectorEnd
    }
    return false
  }

  /// True if the bytes of the batch from `place` to `end` cannot all be zeros.
  private func hadToBeWritten(_ place: LogPosition, _ end: Int) -> Bool {
    let count = end - place.position
    let offsetBytes = withUnsafeBytes(of: place.offset.rawValue.bigEndian) { Array($0) }
    // The offset is followed by the length, which is never zero.
    return count >= 12 || offsetBytes.prefix(count).contains { $0 != 0 }
  }
}

/// The first fields of a batch as they are on the disk, whether they make sense or not.
private struct Head {
  let offset: Int64
  let length: Int32
  let magic: Int8
  let checksum: UInt32

  /// Nil if the file ends within the batch's header.
  init?<Storage>(at place: LogPosition, _ scanner: inout SegmentScanner<Storage>) throws(LogFailure) {
    let bytes = try scanner.withBytes(at: place.position, count: RecordBatchHeader.byteCount) { Array($0) }
    guard bytes.count == RecordBatchHeader.byteCount else { return nil }
    (offset, length, magic, checksum) = bytes.withUnsafeBytes {
      (
        $0.bigEndian(Int64.self, at: 0), $0.bigEndian(Int32.self, at: 8), $0.bigEndian(Int8.self, at: 16),
        $0.bigEndian(UInt32.self, at: 17)
      )
    }
  }
}

extension SegmentedLog {
  /// Restarts the active segment's indexes as if it were empty.
  mutating func restartIndex() {
    seenFrom = end.segment.base
    index = IndexBuilder(base: end.segment.base, intervalBytes: configuration.indexIntervalBytes)
    segments[segments.count - 1].checksums?.offsetIndex = 0
    segments[segments.count - 1].checksums?.timeIndex = 0
  }

  /// Adds a batch that recovery found intact.
  mutating func takeIn(_ header: RecordBatchHeader, at place: LogPosition, now: Timestamp) {
    index.add(
      lastOffset: header.lastOffset, maxTimestamp: header.newestTimestamp, position: place.position,
      sizeInBytes: header.sizeInBytes)
    recent.append(offset: place.offset, position: place.position)
    if place.position >= end.position {
      if let epoch = header.leaderEpoch {
        epochs.append(epoch, at: place.offset)
        segments[segments.count - 1].checksums?.add(
          header, at: place.offset.rawValue, leaderEpoch: epoch.rawValue)
      }
      producers.note(header, at: place.offset, acknowledgedEnd: highWatermark, now: now)
      end.pass(header)
      if header.isCleaned { cleaned.copiedCleaned(upTo: end.offset) }
      writtenEnd = end
      syncedEnd = end
    }
    noteActive()
  }
}
