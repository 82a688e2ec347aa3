import Model
import SegmentedLog
import Testing

@testable import DiskIO

@Suite("What readers of old records leave in memory")
struct ColdReadsTests {
  private static let megabyte = 1 << 20
  private let file = FileCache.Key(log: 1, file: .records(SegmentID(Offset(0))))
  private let other = FileCache.Key(log: 2, file: .records(SegmentID(Offset(0))))

  /// Reads one megabyte at each place, and returns the ranges that may be dropped from the page cache.
  private func read(
    _ reads: inout ColdReads, _ places: Range<Int>, isAllAheadInMemory: Bool = true, isCold: (Int) -> Bool
  ) -> [Range<Int>] {
    places.compactMap { place in
      reads.note(file, place * Self.megabyte..<(place + 1) * Self.megabyte, isCold: isCold(place)) { _ in
        isAllAheadInMemory
      }
    }
  }

  @Test("everything behind the reader is given up once, but for a little that those who follow may want")
  func wake() {
    var reads = ColdReads()
    let left = read(&reads, 10..<60) { $0.isMultiple(of: 2) }
    #expect(left.first?.lowerBound == 10 * Self.megabyte)
    for (earlier, later) in zip(left, left.dropFirst()) { #expect(earlier.upperBound == later.lowerBound) }
    let kept = 60 * Self.megabyte - (left.last?.upperBound ?? 0)
    #expect(kept >= ColdReads.keptBytes && kept < ColdReads.keptBytes + 5 * Self.megabyte)
  }

  @Test("what lies in memory is left there")
  func warm() {
    var reads = ColdReads()
    #expect(read(&reads, 0..<100) { _ in false }.isEmpty)
  }

  @Test("a reader that has come to what is in memory leaves it there")
  func becomesWarm() {
    var reads = ColdReads()
    let left = read(&reads, 0..<100) { $0 < 30 }
    #expect((left.last?.upperBound ?? .max) < 40 * Self.megabyte)
  }

  @Test("a reader for whom the system reads ahead leaves nothing either")
  func readAhead() {
    var reads = ColdReads()
    let left = read(&reads, 0..<100, isAllAheadInMemory: false) { $0 == 0 }
    #expect((left.last?.upperBound ?? 0) > 85 * Self.megabyte)
  }

  @Test("a reader that takes hundreds of files in turn leaves none of them behind")
  func manyFiles() {
    var reads = ColdReads()
    var left: Set<UInt32> = []
    for start in stride(from: 0, to: 13 * Self.megabyte, by: Self.megabyte) {
      for log in 0..<300 as Range<UInt32> {
        let key = FileCache.Key(log: log, file: file.file)
        if reads.note(key, start..<start + Self.megabyte, isCold: true, isInMemory: { _ in false }) != nil {
          left.insert(log)
        }
      }
    }
    #expect(left.count == 300)
  }

  @Test("readers of different files have nothing to do with each other")
  func files() {
    var reads = ColdReads()
    #expect(reads.note(file, 0..<Self.megabyte, isCold: true) { _ in false } == nil)
    for place in 1..<40 {
      let range = place * Self.megabyte..<(place + 1) * Self.megabyte
      #expect(reads.note(other, range, isCold: false) { _ in false } == nil)
    }
  }
}
