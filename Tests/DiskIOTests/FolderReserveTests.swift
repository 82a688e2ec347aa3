import Bytes
import CFaultyDisk
import Model
import Runtime
import SegmentedLog
import Testing

@testable import DiskIO

@Suite("The space that a folder keeps for a full disk", .timeLimit(.minutes(10)))
struct FolderReserveTests {
  @Test("is not taken back by another log's write before its borrower has used it")
  func nextToWrite() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let configuration = LogConfiguration(segmentBytesMax: 2000, indexIntervalBytes: 300)
    let borrower = try await bench.open(folder, 0, configuration)
    let other = try await bench.open(folder, 1, configuration)
    _ = try await borrower.append((0..<40).map { _ in try batch(2, bytes: 50) })
    _ = try await other.append([batch()])
    try await until("no checkpoint") { try await !borrower.get { $0.isCheckpointing } }
    let full = Fault(.full, bench.file("manifest*"), times: .max)
    try await borrower.get { $0.deleteRecords(before: Offset(60)) { _ in } }
    try await until("a deletion that is put off") { try await borrower.get { $0.needsRepair } }
    full.end()
    // Behind what the failure has left to do.
    _ = try await borrower.append([batch()])

    let held = Fault(.held, bench.file("manifest*"), calls: faulty_rename, times: .max)
    // In one tick, so that the disk's thread gets both at once.
    try await borrower.get { log in
      log.mend()
      // The second begins a segment, so the first is not put off until the end of its group.
      for _ in 0..<2 {
        let large = ByteSlice(try batch(bytes: 1500))
        try other.bound.value.append(large, leaderEpoch: .zero, sync: .immediately, now: wallClock())
      }
    }
    try await until("the manifest's turn") { held.changedCount > 0 }
    #expect(!folder.hasReserve)
    held.end()
    try await until("the deletion") { try await !borrower.get { $0.needsRepair } }
    try await other.close()
    try await borrower.close()
    #expect(folder.hasReserve)
  }
}
