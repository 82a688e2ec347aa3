import Bytes
import Model
import SegmentedLog
import Testing

@testable import DiskIO

@Suite("A journal's group")
struct JournalGroupTests {
  /// The bytes of a group as written to the disk.
  private static func laid(_ pieces: [JournalPiece], epoch: UInt64) -> [UInt8] {
    var bytes = [UInt8](repeating: 0xff, count: JournalGroup.size(of: pieces))
    bytes.withUnsafeMutableBytes { JournalGroup.lay(pieces, epoch: epoch, in: $0) }
    return bytes
  }

  @Test("has the layout that is written down")
  func layout() throws {
    let slices = ["one", "and two", "three"].map { ByteSlice(Array($0.utf8)) }
    var first = WriteParts()
    first.append(slices[0])
    first.append(slices[1])
    var second = WriteParts()
    second.append(slices[2])
    let pieces = [
      JournalPiece(
        place: JournalPlace(partition: Workbench.partition(7), segment: SegmentID(Offset(256), cleaning: 3)),
        position: 4097, bytes: first),
      JournalPiece(
        place: JournalPlace(partition: Workbench.partition(8), segment: SegmentID(.zero)), position: 0, bytes: second),
    ]
    let bytes = withExtendedLifetime(slices) { Self.laid(pieces, epoch: 0x0102) }
    let topic: [UInt8] = [0, 0, 0, 0, 0, 0, 0x12, 0x34, 0, 0, 0, 0, 0, 0, 0x56, 0x78]
    let head: [UInt8] = [0, 1, 0, 0, 0, 0, 0, 131, 0, 0, 0, 0, 0, 0, 1, 2, 0, 0, 0, 2]
    let places: [UInt8] =
      topic + [0, 0, 0, 7, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0x10, 1, 0, 0, 0, 10]
      + topic + [0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 5]
    #expect(bytes.count == 4096)
    #expect(Array(bytes[..<4]) == Array("NWJG".utf8))
    #expect(Array(bytes[8..<28]) == head)
    #expect(Array(bytes[28..<116]) == places)
    #expect(Array(bytes[116..<131]) == Array("oneand twothree".utf8))
    #expect(bytes[131...].allSatisfy { $0 == 0 })
    let group = try #require(bytes.withUnsafeBytes { JournalGroup($0) })
    #expect(group.epoch == 0x0102 && group.size == 4096)
    #expect(group.pieces.map(\.place) == pieces.map(\.place))
    #expect(group.pieces.map(\.position) == [4097, 0])
    #expect(group.pieces.map(\.bytes) == [116..<126, 126..<131])
  }

  @Test("with a piece that would end beyond the largest number is none")
  func farPosition() {
    let slice = ByteSlice(Array("some bytes".utf8))
    var parts = WriteParts()
    parts.append(slice)
    let place = JournalPlace(partition: Workbench.partition(0), segment: SegmentID(.zero))
    let piece = JournalPiece(place: place, position: .max - 5, bytes: parts)
    let bytes = withExtendedLifetime(slice) { Self.laid([piece], epoch: 1) }
    #expect(bytes.withUnsafeBytes { JournalGroup($0) } == nil)
  }

  @Test("that is larger than any that is written is none", arguments: [0, 1])
  func tooLarge(excess: Int) {
    let slice = ByteSlice([UInt8](repeating: 1, count: JournalGroup.bytesMax - 28 - 44 + excess))
    var parts = WriteParts()
    parts.append(slice)
    let place = JournalPlace(partition: Workbench.partition(0), segment: SegmentID(.zero))
    let bytes = withExtendedLifetime(slice) {
      Self.laid([JournalPiece(place: place, position: 0, bytes: parts)], epoch: 1)
    }
    #expect(bytes.withUnsafeBytes { JournalGroup($0) == nil } == (excess > 0))
    #expect(JournalGroup.bytesMax <= AlignedMemory().byteCount)
  }

  @Test("that is cut short or has one wrong bit is none")
  func damage() {
    let slice = ByteSlice(Array("some bytes".utf8))
    var parts = WriteParts()
    parts.append(slice)
    let place = JournalPlace(partition: Workbench.partition(0), segment: SegmentID(.zero))
    let piece = JournalPiece(place: place, position: 5, bytes: parts)
    let bytes = withExtendedLifetime(slice) { Self.laid([piece], epoch: 1) }
    let end = 28 + 44 + slice.count
    for count in 0..<end { #expect(bytes[..<count].withUnsafeBytes { JournalGroup($0) } == nil) }
    for bit in 0..<end * 8 {
      var changed = bytes
      changed[bit / 8] ^= 1 << (bit % 8)
      #expect(changed.withUnsafeBytes { JournalGroup($0) } == nil, "bit \(bit)")
    }
  }
}
