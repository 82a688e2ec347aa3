import Bytes
import CFaultyDisk
import Foundation
import Model
import SegmentedLog
import Testing

@testable import DiskIO

@Suite("A sync of a whole file system")
struct FileSystemTests {
  @Test(
    "is followed by a flush, whose failure counts, unless the file system is known to need none",
    arguments: [FileSystem.Kind.journaled, .ext4WithoutJournal, .overlay, .local])
  func secondFlush(kind: FileSystem.Kind) throws {
    let bench = try Workbench()
    defer { bench.stop() }
    try SystemCalls.makeFolder(bench.path)
    let disk = try #require(try FileSystem(folder: bench.path, kind: kind).openWholeDisk())
    let broken = Fault(.broken, bench.path, calls: faulty_second_flush)
    defer { broken.end() }
    if kind == .journaled {
      try disk.sync()
    } else {
      let failure = #expect(throws: LogFailure.self) { try disk.sync() }
      #expect(failure?.reason == .diskFailed)
    }
  }

  @Test("is not used on a file system that is not known", arguments: ["/proc", "/nowhere"])
  func unknown(folder: String) throws {
    #expect(try FileSystem(of: folder).openWholeDisk() == nil)
  }

  @Test("is replaced by one for each file where a journal is replayed on such a file system")
  func replay() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    for index in Int32(0)..<3 { _ = try await bench.open(folder, index).append([batch()]) }
    let copy = try Workbench(path: bench.path + "-copy")
    defer { copy.stop() }
    try FileManager.default.copyItem(atPath: bench.path, toPath: copy.path)
    let syncs = Fault(.none, "\(copy.path)/*.log", calls: faulty_sync)
    try JournalReplay.run(on: FileSystem(folder: copy.path, kind: .other))
    #expect(syncs.seenCount == 3)
  }
}

@Suite("A write to a full disk")
struct FullFileSystemTests {
  @Test(
    "fails for good on NFS, where it may report what has been lost before", arguments: [FileSystem.Kind.nfs, .other])
  func lostBefore(kind: FileSystem.Kind) throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let cache = FileCache(on: FileSystem(folder: bench.path, kind: kind), filesMax: 8)
    let files = PartitionFiles(Workbench.partition(0), in: bench.path, cache: cache)
    let segment = SegmentID(.zero)
    for folder in [bench.path, files.path] { try SystemCalls.makeFolder(folder) }
    _ = try files.create(.records(segment))
    let full = Fault(.full, "\(files.path)/*.log", calls: faulty_write)
    defer { full.end() }
    let start = LogPosition(offset: .zero, segment: segment, position: 0)
    let end = LogPosition(offset: Offset(1), segment: segment, position: 3)
    let writer = LogWriter(files: files)
    writer.performAlone(DiskOperation(effect: .write(at: start, end: end), generation: 0, body: ByteSlice([1, 2, 3])))
    let failure: LogFailure? = if case .failed(let failure) = writer.takeOutcomes().last?.event { failure } else { nil }
    #expect(failure?.isTransient == (kind != .nfs))
  }
}
