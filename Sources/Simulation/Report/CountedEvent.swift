/// The events that a simulated run counts.
public enum CountedEvent: String, CaseIterable, Sendable {
  case operations = "client operations"
  case batchesAcknowledged = "acknowledged batches"
  case recordsAcknowledged = "acknowledged records"
  case producesRepeated = "produces repeated"
  case hastyWrites = "writes answered before replication"
  case producerEpochs = "producer epochs raised"
  case batchesRead = "batches read"
  case followerReads = "reads from followers"
  case divergencesTold = "readers told of lost records"
  case timeSearches = "searches by time"
  case offsetsCommitted = "offsets committed"
  case leaderChanges = "leader changes"
  case eligibleElections = "elections of an eligible replica"
  case uncleanElections = "unclean elections"
  case producersReplaced = "producers begun anew"
  case truncations = "truncations"
  case logsEmptied = "logs emptied"
  case logsCleaned = "logs cleaned"
  case segmentsCleaned = "cleaned segments put in place"
  case tombstonesRemoved = "tombstones removed"
  case startsMoved = "log starts moved by retention"
  case recordsDeleted = "deletions of records answered"
  case cleanedReads = "cleaned partitions read through"
  case strictReads = "such reads of one unchanged log"
  case damagesScrubbed = "damages found by reading through"
  case damagesFound = "damaged replicas found"
  case replicasMended = "damaged replicas begun anew"
  case replicasMisplaced = "replicas in the wrong folder"
  case unsyncedLosses = "losses of unsynced bytes"
  case sectorsTorn = "sectors torn"
  case tailsCut = "tails cut at recovery"
  case fencings = "fencings"
  case inSyncSetsChanged = "in-sync sets changed"
  case followersDropped = "followers dropped for lagging"
  case leadersCutOff = "leaders replaced out of reach"
  case registrationsLost = "registrations lost"
  case logsFailed = "logs failed"
  case metadataLost = "metadata records lost unsynced"
  case shardsLoaded = "group shards loaded"
  case membersJoined = "group members joined"
  case messagesLost = "messages lost"
  case messagesDuplicated = "messages duplicated"
  case messagesLate = "messages late"
  case messagesOvertaken = "messages overtaken"

  /// The name in machine-readable output.
  public var key: String { rawValue.map { $0 == " " || $0 == "-" ? "_" : String($0) }.joined() }

  /// Its position in `allCases`.
  fileprivate var index: Int { Self.indices[self] ?? 0 }
  private static let indices = Dictionary(uniqueKeysWithValues: allCases.enumerated().map { ($1, $0) })
}

/// Counts events by kind.
struct Tallies {
  private var numbers = [Int](repeating: 0, count: CountedEvent.allCases.count)

  mutating func add(_ event: CountedEvent, _ number: Int) { numbers[event.index] += number }

  var counts: [CountedEvent: Int] {
    Dictionary(uniqueKeysWithValues: CountedEvent.allCases.map { ($0, numbers[$0.index]) })
  }
}
