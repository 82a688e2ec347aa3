import ClusterMetadata
import Model
import Testing

@Suite("Records on their way to the log")
final class UncommittedRecordsTests {
  private enum Heard: Hashable {
    case committed([MetadataRecord], at: Int64)
    case givenUp(from: Int64)
  }

  private let full = Refusal(.diskFull, "no room")
  private var records = UncommittedRecords(from: MetadataOffset(10))

  private func record(_ id: Int32) -> MetadataRecord { .coordinatorActivated(Cluster.coordinator(id)) }

  /// Returns true if the records are accepted at `offset`.
  private func append(_ ids: Int32..., at offset: Int64) -> Bool {
    records.append(ids.map(record), at: MetadataOffset(offset))
  }

  private func progress(syncedEnd: Int64, givenUp: Int64? = nil) -> [Heard] {
    let givenUp = givenUp.map { (from: MetadataOffset($0), refusal: full) }
    return records.logProgressed(syncedEnd: MetadataOffset(syncedEnd), givenUp: givenUp).compactMap { event in
      switch event {
      case .recordsCommitted(let records, let offset): .committed(records, at: offset.rawValue)
      case .recordsDiscarded(full, let offset): .givenUp(from: offset.rawValue)
      default: nil
      }
    }
  }

  @Test("what is synced is committed, once and in order")
  func committed() {
    #expect(append(1, 2, at: 10))
    #expect(append(3, at: 12))
    #expect(progress(syncedEnd: 10).isEmpty)
    #expect(progress(syncedEnd: 12) == [.committed([record(1), record(2)], at: 10)])
    #expect(progress(syncedEnd: 12).isEmpty)
    #expect(progress(syncedEnd: 13) == [.committed([record(3)], at: 12)])
  }

  @Test("what was written before the disk was full is committed all the same, when it is synced")
  func writtenBeforeFull() {
    #expect(append(1, at: 10))
    #expect(append(2, at: 11))
    #expect(progress(syncedEnd: 10, givenUp: 11) == [.givenUp(from: 11)])
    #expect(append(3, at: 11))
    #expect(progress(syncedEnd: 12) == [.committed([record(1), record(3)], at: 10)])
  }

  @Test("what builds on records that were given up is not written")
  func buildsOnGivenUp() {
    #expect(append(1, at: 10))
    #expect(progress(syncedEnd: 10, givenUp: 10) == [.givenUp(from: 10)])
    #expect(!append(2, at: 11))
    #expect(progress(syncedEnd: 10, givenUp: 10).isEmpty)
    #expect(append(2, at: 10))
  }
}
