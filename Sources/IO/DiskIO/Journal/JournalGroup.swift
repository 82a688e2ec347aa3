internal import Bytes
internal import Model
internal import RecordBatch
internal import SegmentedLog

/// The log file that a journal piece belongs to.
struct JournalPlace: Hashable {
  let partition: TopicPartition
  let segment: SegmentID

  /// The file's path in a disk folder.
  func path(in folder: String) -> String { "\(folder)/\(partition)/\(LogFile.records(segment).name)" }
}

/// Bytes written to a log and copied to a journal.
struct JournalPiece {
  let place: JournalPlace
  /// The position in the segment's file.
  let position: Int
  let bytes: WriteParts
  /// The file as it is open for that write.
  var file: FileReference?
}

/// The pieces that a journal makes durable with one sync.
///
/// Layout, big-endian: kind u32, CRC-32C u32 of everything after it, version u16, zero u16, length u32, epoch u64,
/// number of pieces u32; for each piece topic (16 bytes), partition i32, cleaning u32, base offset i64, position i64,
/// length u32; then the bytes of all pieces. The last block is padded with zeros.
struct JournalGroup {
  /// Groups are aligned to this size, so that no write touches a block covered by an earlier sync.
  static let blockBytes = 4096
  /// The length of a group without pieces, before it is padded.
  static let headBytes = 28
  /// The largest size. Otherwise records posing as groups could make a replay checksum the remaining file per block.
  static let bytesMax = 1 << 20
  private static let kind: UInt32 = 0x4e57_4a47
  private static let version: UInt16 = 1
  private static let pieceBytes = 44

  /// Chosen at random whenever the journal's file is restarted. Groups left over from earlier epochs are ignored.
  let epoch: UInt64
  /// The size on disk, in bytes.
  let size: Int
  /// The pieces, with the range of each one's bytes in the group.
  let pieces: [(place: JournalPlace, position: Int, bytes: Range<Int>)]

  // MARK: Writing

  /// The size on disk of a group with these pieces.
  static func size(of pieces: [JournalPiece]) -> Int {
    wholeBlocks(pieces.reduce(headBytes) { $0 + pieceBytes + $1.bytes.count })
  }

  private static func wholeBlocks(_ count: Int) -> Int { (count + blockBytes - 1) / blockBytes * blockBytes }

  /// Encodes the pieces into `target`, whose size is `size(of: pieces)`.
  static func lay(_ pieces: [JournalPiece], epoch: UInt64, in target: UnsafeMutableRawBufferPointer) {
    var head = headBytes
    var end = headBytes + pieces.count * pieceBytes
    for piece in pieces {
      let (partition, segment) = (piece.place.partition, piece.place.segment)
      target.storeBigEndian(partition.topic.high, at: head)
      target.storeBigEndian(partition.topic.low, at: head + 8)
      target.storeBigEndian(partition.partition.rawValue, at: head + 16)
      target.storeBigEndian(segment.cleaning, at: head + 20)
      target.storeBigEndian(segment.base.rawValue, at: head + 24)
      target.storeBigEndian(Int64(piece.position), at: head + 32)
      target.storeBigEndian(UInt32(piece.bytes.count), at: head + 40)
      head += pieceBytes
      var bytes = piece.bytes
      while let part = bytes.take(bytes.count) {
        UnsafeMutableRawBufferPointer(rebasing: target[end...]).copyMemory(from: part)
        end += part.count
      }
    }
    UnsafeMutableRawBufferPointer(rebasing: target[end...]).initializeMemory(as: UInt8.self, repeating: 0)
    target.storeBigEndian(kind, at: 0)
    target.storeBigEndian(version, at: 8)
    target.storeBigEndian(UInt16(0), at: 10)
    target.storeBigEndian(UInt32(end), at: 12)
    target.storeBigEndian(epoch, at: 16)
    target.storeBigEndian(UInt32(pieces.count), at: 24)
    target.storeBigEndian(CRC32C.checksum(of: UnsafeRawBufferPointer(target).part(8..<end)), at: 4)
  }

  // MARK: Reading

  /// The epoch that the group at the start of `bytes` names, even if it is corrupt. Nil if there are too few bytes.
  static func claimedEpoch(_ bytes: UnsafeRawBufferPointer) -> UInt64? {
    bytes.count >= headBytes ? bytes.bigEndian(UInt64.self, at: 16) : nil
  }

  /// True if `bytes` begin like a group.
  static func hasHead(_ bytes: UnsafeRawBufferPointer) -> Bool {
    bytes.count >= headBytes && bytes.bigEndian(UInt32.self, at: 0) == kind
  }

  /// Decodes the group at the start of `bytes`. Nil if there is none or it is incomplete.
  init?(_ bytes: UnsafeRawBufferPointer) {
    guard Self.hasHead(bytes) else { return nil }
    let length = Int(bytes.bigEndian(UInt32.self, at: 12))
    guard length >= Self.headBytes, length <= min(bytes.count, Self.bytesMax),
      bytes.bigEndian(UInt32.self, at: 4) == CRC32C.checksum(of: bytes.part(8..<length)),
      bytes.bigEndian(UInt16.self, at: 8) == Self.version
    else { return nil }
    epoch = bytes.bigEndian(UInt64.self, at: 16)
    size = Self.wholeBlocks(length)
    let count = Int(bytes.bigEndian(UInt32.self, at: 24))
    guard count <= (length - Self.headBytes) / Self.pieceBytes else { return nil }
    var end = Self.headBytes + count * Self.pieceBytes
    var pieces: [(place: JournalPlace, position: Int, bytes: Range<Int>)] = []
    for head in stride(from: Self.headBytes, to: end, by: Self.pieceBytes) {
      let position = bytes.bigEndian(Int64.self, at: head + 32)
      let count = Int(bytes.bigEndian(UInt32.self, at: head + 40))
      guard position >= 0, count <= length - end, position <= .max - Int64(count) else { return nil }
      let topic = TopicID(high: bytes.bigEndian(UInt64.self, at: head), low: bytes.bigEndian(UInt64.self, at: head + 8))
      let partition = PartitionIndex(bytes.bigEndian(Int32.self, at: head + 16))
      let segment = SegmentID(
        Offset(bytes.bigEndian(Int64.self, at: head + 24)), cleaning: bytes.bigEndian(UInt32.self, at: head + 20))
      let place = JournalPlace(partition: TopicPartition(topic: topic, partition: partition), segment: segment)
      pieces.append((place, Int(position), end..<end + count))
      end += count
    }
    self.pieces = pieces
  }
}
