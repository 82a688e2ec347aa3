internal import Model
internal import SegmentedLog
internal import Synchronization

/// The replicas that have been created in a disk folder, as a file in it.
///
/// If a log is missing although it is on the list, it has been lost. If it is not, the process ended before it could
/// create the log.
final class ReplicaList: Sendable {
  private static let name = "replicas"
  private static let kind: UInt32 = 0x4e57_524c
  private static let bytesMax = 64 << 20

  private let folder: String
  private let replicas = Mutex<Set<TopicPartition>>([])
  /// The number of replicas in the file; -1 if it is not whole.
  private let writtenCount = Atomic(0)
  /// Held while the file is written. Others only need `replicas`, and never wait for the disk.
  private let writing = Mutex(())

  init(in folder: String) { self.folder = folder }

  /// Reads the list, and adds the replicas that the folder holds: it may be from an earlier version, or its process may
  /// have ended before they were added.
  func read(with present: [TopicPartition]) throws(LogFailure) {
    let bytes = try SystemCalls.contents("\(folder)/\(Self.name)", bytesMax: Self.bytesMax)
    let listed = bytes.flatMap { try? Self.decode($0) } ?? []
    replicas.withLock { $0 = Set(listed) }
    // A corrupt copy is repaired.
    writtenCount.store(bytes.map { $0 == Self.encode(listed) } == false ? -1 : listed.count, ordering: .relaxed)
    do throws(LogFailure) { try add(present) } catch {
      // On a full disk, the next start tries again.
      guard error.isTransient else { throw error }
      replicas.withLock { $0.formUnion(present) }
    }
  }

  func contains(_ partition: TopicPartition) -> Bool { replicas.withLock { $0.contains(partition) } }

  /// True if the file differs from the list.
  var isOutdated: Bool { replicas.withLock { $0.count } != writtenCount.load(ordering: .relaxed) }

  /// Adds replicas, and makes the list durable.
  func add(_ partitions: [TopicPartition]) throws(LogFailure) {
    try writing.withLock { (_) throws(LogFailure) in
      let known = replicas.withLock { $0 }
      let all = known.union(partitions)
      guard all.count > known.count || isOutdated else { return }
      try SystemCalls.replace(Self.name, in: folder, with: Self.encode(all))
      writtenCount.store(all.count, ordering: .relaxed)
      replicas.withLock { $0.formUnion(partitions) }
    }
  }

  /// Removes a replica. The file follows with the next `add`.
  func remove(_ partition: TopicPartition) { _ = replicas.withLock { $0.remove(partition) } }

  /// For each replica, its topic (16 bytes) and partition (i32, big-endian), in any order.
  private static func encode(_ replicas: some Collection<TopicPartition>) -> [UInt8] {
    var body: [UInt8] = []
    body.reserveCapacity(replicas.count * TopicPartition.encodedBytes)
    for replica in replicas { replica.append(to: &body) }
    return SealedFile.sealTwice(kind: kind, version: 1, body: body)
  }

  private static func decode(_ bytes: [UInt8]) throws(LogFailure) -> [TopicPartition] {
    let (_, body) = try SealedFile.openEither(bytes, kind: kind, versionMax: 1, name: name)
    var reader = BodyReader(body, name: name)
    var replicas: [TopicPartition] = []
    for _ in 0..<body.count / TopicPartition.encodedBytes { replicas.append(try TopicPartition(from: &reader)) }
    return replicas
  }
}
