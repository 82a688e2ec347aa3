import Bytes
import Model
import RecordBatch
import SegmentedLog

@testable import DiskIO

/// Interprets bytes as a journal group, with its checksum corrected. Every piece must be within the group, and encoding
/// them again must give the same bytes.
func fuzzJournal(_ bytes: UnsafeRawBufferPointer) {
  var input = Array(bytes)
  mendJournalGroup(&input)
  input.withUnsafeBytes { input in
    guard let group = JournalGroup(input) else { return }
    let slices = group.pieces.map { ByteSlice(Array(input[$0.bytes])) }
    let pieces = zip(group.pieces, slices).map { piece, slice in
      var parts = WriteParts()
      parts.append(slice)
      return JournalPiece(place: piece.place, position: piece.position, bytes: parts)
    }
    let again = withExtendedLifetime(slices) { laid(pieces, epoch: group.epoch) }
    guard let other = again.withUnsafeBytes({ JournalGroup($0) }), other.epoch == group.epoch,
      other.pieces.elementsEqual(
        group.pieces,
        by: { $0.place == $1.place && $0.position == $1.position && again[$0.bytes].elementsEqual(input[$1.bytes]) })
    else { fatalError("a group changes when it is written once more") }
  }
}

/// Corrects the checksum of a group.
func mendJournalGroup(_ input: inout [UInt8]) {
  input.withUnsafeMutableBytes { input in
    guard input.count >= 16 else { return }
    let length = Int(UnsafeRawBufferPointer(input).bigEndian(UInt32.self, at: 12))
    guard length > 8, length <= input.count else { return }
    input.storeBigEndian(CRC32C.checksum(of: UnsafeRawBufferPointer(rebasing: input[8..<length])), at: 4)
  }
}

private func laid(_ pieces: [JournalPiece], epoch: UInt64) -> [UInt8] {
  var bytes = [UInt8](repeating: 0, count: JournalGroup.size(of: pieces))
  bytes.withUnsafeMutableBytes { JournalGroup.lay(pieces, epoch: epoch, in: $0) }
  return bytes
}

/// A group with a piece of 19 bytes for each position.
func sampleJournalGroup(of place: JournalPlace, at positions: [Int]) -> [UInt8] {
  let slice = ByteSlice(Array("some bytes of a log".utf8))
  var parts = WriteParts()
  parts.append(slice)
  let pieces = positions.map { JournalPiece(place: place, position: $0, bytes: parts) }
  return withExtendedLifetime(slice) { laid(pieces, epoch: 7) }
}

func journalSeeds() throws -> [[UInt8]] {
  let partition = TopicPartition(topic: UUID128(high: 1, low: 2), partition: PartitionIndex(3))
  let place = JournalPlace(partition: partition, segment: SegmentID(Offset(4), cleaning: 5))
  return [[], [6], [6, 6]].map { sampleJournalGroup(of: place, at: $0) }
}
