import Bytes
import CFaultyDisk
import Foundation
import Model
import Runtime
import SegmentedLog
import Testing

@testable import DiskIO

@Suite("The files that a journal covers")
final class CoveredFilesTests {
  private let folder = FileManager.default.temporaryDirectory.appendingPathComponent("newswire-\(UUID())").path
  private var files: [FileReference] = []
  private var covered = CoveredFiles()

  /// Ten open files, with two pieces each.
  init() throws {
    try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
    for index in 0..<10 {
      files.append(FileReference(descriptor: open("\(folder)/\(index).log", O_CREAT | O_RDWR, 0o600)) { close($0) })
    }
    for _ in 0..<2 { covered.add(files.enumerated().map(piece)) }
  }

  deinit { try? FileManager.default.removeItem(atPath: folder) }

  private func piece(_ index: Int, in file: FileReference) -> JournalPiece {
    let place = JournalPlace(partition: Workbench.partition(Int32(index)), segment: SegmentID(.zero))
    return JournalPiece(place: place, position: 0, bytes: WriteParts(), file: file)
  }

  @Test("are each begun and synced once, a few at a time")
  func each() throws {
    let syncs = Fault(.none, "\(folder)/*.log", calls: faulty_sync)
    var steps: [Double: Int] = [:]
    let areDurable = try covered.syncEach(in: folder) { done in
      steps[done] = syncs.seenCount
      return true
    }
    #expect(areDurable && steps == [0: 0, 0.4: 8, 0.8: 16] && syncs.seenCount == 20)
  }

  @Test("are not taken for durable if time runs out")
  func late() throws { #expect(try !covered.syncEach(in: folder) { $0 < 0.5 }) }

  @Test("nor if one has been closed, before or meanwhile, even if it is open again", arguments: [true, false])
  func closed(isBefore: Bool) throws {
    func reopen() {
      files[9] = FileReference(descriptor: open("\(folder)/9.log", O_RDWR)) { close($0) }
    }
    if isBefore { reopen() }
    covered.add([piece(9, in: files[9])])
    let areDurable = try covered.syncEach(in: folder) { _ in
      reopen()
      return true
    }
    #expect(!areDurable)
  }

  @Test("nor if there are more than are remembered")
  func many() throws {
    covered.add((0..<5000).map { piece($0, in: files[0]) })
    #expect(try covered.places.count == 5000 && !covered.syncEach(in: folder) { _ in true })
  }

  @Test("are worth keeping open for a second after a write, in the first minute, unless there are too many")
  func keptOpen() {
    let now = monotonicNow()
    #expect(covered.keptOpenUntil(writtenAt: now) > now && covered.keptOpenUntil(writtenAt: now) <= now + .seconds(1))
    #expect(covered.keptOpenUntil(writtenAt: now + .seconds(100)) <= now + .seconds(60))
    covered.add((0..<5000).map { piece($0, in: files[0]) })
    #expect(covered.keptOpenUntil(writtenAt: now) == now)
  }

  @Test("fail if another thread's sync has been told of a failure")
  func failedElsewhere() throws {
    let broken = Fault(.broken, "\(folder)/5.log", calls: faulty_sync)
    #expect(throws: LogFailure.self) { try SystemCalls.syncData(files[5], name: "5.log") }
    broken.end()
    #expect(throws: LogFailure.self) { try covered.syncEach(in: folder) { _ in true } }
  }
}
