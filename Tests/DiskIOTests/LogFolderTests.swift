import CFaultyDisk
import DiskIO
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@Suite("Disk folders")
struct LogFolderTests {
  @Test("a folder keeps its id and its cluster, and refuses another cluster")
  func identity() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let cluster = UUID128(high: 5, low: 6)
    var first: LogFolder? = try bench.folder()
    let id = first?.id
    #expect(first?.clusterID == nil)
    try first?.bind(to: cluster)
    try first?.bind(to: cluster)
    #expect(throws: LogFailure.self) { try first?.bind(to: UUID128(high: 7, low: 8)) }
    first = nil
    let second = try bench.folder()
    #expect(second.id == id)
    #expect(second.clusterID == cluster)
  }

  @Test("two processes never share a folder")
  func lock() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let first = try bench.folder()
    #expect(throws: LogFailure.wrongFolder("\(bench.path) is in use by another process")) { try bench.folder() }
    #expect(first.path == bench.path)
  }

  @Test("a replica that is a link to another file system is refused, as syncing this one would miss it")
  func linkedReplica() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    try await bench.open(folder).close()
    folder.release()
    let (replica, elsewhere) = ("\(bench.path)/\(Workbench.partition(0))", "/dev/shm/newswire-\(UUID())")
    defer { try? FileManager.default.removeItem(atPath: elsewhere) }
    try FileManager.default.moveItem(atPath: replica, toPath: elsewhere)
    try FileManager.default.createSymbolicLink(atPath: replica, withDestinationPath: elsewhere)
    let failure = #expect(throws: LogFailure.self) { try bench.folder() }
    #expect(failure?.description.contains("is on another file system") == true)
  }

  @Test("any flipped bit in a folder's identity is mended")
  func mendedIdentity() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var folder = try bench.folder()
    try folder.bind(to: UUID128(high: 1, low: 2))
    let id = folder.id
    folder.release()
    let file = URL(fileURLWithPath: "\(bench.path)/folder")
    let whole = try Data(contentsOf: file)
    for position in whole.indices {
      var bytes = whole
      bytes[position] ^= 1 << (position % 8)
      try bytes.write(to: file)
      folder = try bench.folder()
      #expect(folder.id == id && folder.clusterID == UUID128(high: 1, low: 2))
      folder.release()
      #expect(try Data(contentsOf: file) == whole)
    }
  }

  @Test("an identity file of which both copies are damaged is refused")
  func damagedIdentity() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    _ = try bench.folder()
    let name = URL(fileURLWithPath: bench.path + "/folder")
    var bytes = try Data(contentsOf: name)
    bytes[20] ^= 1
    bytes[bytes.count / 2 + 20] ^= 1
    try bytes.write(to: name)
    #expect(throws: LogFailure.self) { try bench.folder() }
  }

  @Test("replicas without the folder's identity are refused: a new identity would disown them")
  func missingIdentity() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    _ = try bench.folder().open(Workbench.partition(0), configuration: LogConfiguration(), now: wallClock())
    try FileManager.default.removeItem(atPath: bench.path + "/folder")
    #expect(throws: LogFailure.self) { try bench.folder() }
  }

  @Test("a new replica's name is durable, also if descriptors were wanting at first")
  func durableName() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let syncs = Fault(.none, folder.path, calls: faulty_sync)
    let wanting = Fault(.tooManyFiles, folder.path)
    func open() throws {
      _ = try folder.open(Workbench.partition(0), configuration: LogConfiguration(), now: wallClock())
    }
    #expect(throws: LogFailure.self) { try open() }
    #expect(wanting.changedCount == 1)
    try open()
    #expect(syncs.seenCount == 1)
  }

  @Test("replicas are listed, opened in parallel and deleted for good")
  func partitions() async throws {
    let bench = try Workbench()
    defer { bench.stop() }
    var folder: LogFolder? = try bench.folder()
    let wanted = (0..<40).map { (Workbench.partition($0), LogConfiguration()) }
    let opened = try #require(folder).open(wanted, now: wallClock())
    #expect(opened.map { try? $0.get().partition } == wanted.map(\.0))
    #expect(try folder?.partitions() == wanted.map(\.0).sorted { $0.description < $1.description })
    try folder?.delete(Workbench.partition(3))
    try folder?.delete(Workbench.partition(3))
    #expect(try folder?.partitions().contains(Workbench.partition(3)) == false)

    // A deletion interrupted by a power failure is completed at the next start.
    let doomed = "\(bench.path)/\(Workbench.partition(4))"
    try FileManager.default.moveItem(atPath: doomed, toPath: doomed + ".deleted")
    folder = nil
    folder = try bench.folder()
    #expect(try folder?.partitions().count == 38)
    #expect(!FileManager.default.fileExists(atPath: doomed + ".deleted"))
  }

  @Test("a deletion that has run out of descriptors is finished by the next attempt")
  func deletedAgain() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let (folder, partition) = (try bench.folder(), Workbench.partition(0))
    _ = folder.open([(partition, LogConfiguration())], now: wallClock())
    let fault = Fault(.tooManyFiles, bench.path + "*", times: 100)
    #expect(throws: LogFailure.self) { try folder.delete(partition) }
    fault.end()
    try folder.delete(partition)
    #expect(
      try FileManager.default.contentsOfDirectory(atPath: bench.path).allSatisfy { !$0.hasPrefix("\(partition)") })
  }

  @Test("a damaged replica does not keep the others from opening")
  func damagedReplica() throws {
    let bench = try Workbench()
    defer { bench.stop() }
    let folder = try bench.folder()
    let wanted = (0..<5).map { (Workbench.partition($0), LogConfiguration()) }
    _ = folder.open(wanted, now: wallClock())
    try Data([1, 2, 3]).write(to: URL(fileURLWithPath: bench.file("manifest", of: 2)))
    let results = folder.open(wanted, now: wallClock())
    #expect(results.indices.filter { if case .failure = results[$0] { true } else { false } } == [2])
  }
}
