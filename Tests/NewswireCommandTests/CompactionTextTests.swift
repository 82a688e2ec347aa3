import Messages
import Testing

@testable import NewswireClient
@testable import NewswireCommands

@Suite("A compaction in words")
struct CompactionTextTests {
  @Test(
    "tells what a run has removed only if it reached its target",
    arguments: [
      (1, 90, "removed 5 of 9 records in 2.0 s, 7 s ago"), (3, 90, "removed 5 records in 3 passes and 2.0 s, 7 s ago"),
      (1, 40, "was interrupted"), (0, 90, "was interrupted"),
    ] as [(Int32, Int64, String)])
  func ended(passes: Int32, cleanedEnd: Int64, words: String) {
    let run = NewswireV1.CompactionRun(
      startedMs: 1000, endedMs: 3000, passes: passes, targetEndOffset: 90, recordCount: 9, removedCount: 5)
    let compaction = LogCompaction(NewswireV1.LogCompaction(cleanedEndOffset: cleanedEnd, run: run))
    #expect(
      CompactionText.text(compaction, now: 10_000) == "cleaned to \(cleanedEnd), 0% dirty; last cleaning \(words)")
  }

  @Test("says what records wait for that are neither clean nor dirty")
  func waiting() {
    let compaction = LogCompaction(NewswireV1.LogCompaction())
    #expect(CompactionText.waiting(compaction, end: 5).contains("segment.ms"))
    #expect(CompactionText.waiting(compaction, end: 0).isEmpty)
  }

  @Test("counts progress against what was dirty at the start, not against what still is")
  func progress() {
    let run = NewswireV1.CompactionRun(targetEndOffset: 90, passBytes: 1000, readBytes: 1500, passDirtyBytes: 1000)
    let compaction = LogCompaction(NewswireV1.LogCompaction(dirtyBytes: 500, run: run))
    #expect(CompactionText.text(compaction).hasSuffix("cleaning to 90, 75% done"))
  }
}
