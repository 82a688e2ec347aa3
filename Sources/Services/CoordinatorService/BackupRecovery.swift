internal import ClusterMetadata
internal import DiskIO
internal import Glibc
internal import Model
internal import Node
internal import Observability

/// The files that say that a coordinator's metadata may be older than what it has told others: an operator's mark on a
/// backup, and a corrupt journal's mark.
struct RecoveryMark: Sendable {
  private let paths: [String]

  /// Throws if the disk cannot tell: a backup that passed for current would hand out epochs and ids again.
  init(in folder: String) throws {
    let names = try ["backup", LogFolder.lostWritesName].filter { try LogFolder.has($0, in: folder) }
    paths = names.map { "\(folder)/\($0)" }
  }

  var isPresent: Bool { !paths.isEmpty }

  /// Call it once the recovery is in the metadata. If a file stays, the next start recovers once more.
  func remove(_ logger: Logger) {
    for path in paths where unlink(path) != 0 && errno != ENOENT {
      logger.warning("file not removed; delete it by hand", ["file": "\(path)"])
    }
  }
}

/// Brings back a cluster whose metadata is older than its logs.
struct BackupRecovery: Sendable {
  private static let pause = Duration.milliseconds(500)

  let metadata: MetadataRequests
  let logEnds: LogEndQuery
  let view: MetadataView
  let logger: Logger

  /// Elects leaders for partitions in doubt, until the task is cancelled.
  func resolveDoubts() async throws {
    while true {
      let image = view.image
      let doubted = image.partitions(where: \.isInDoubt).map(\.place)
      if doubted.isEmpty { _ = try await view.image(after: image.endOffset) } else { await elect(doubted, in: image) }
      try await Task.sleep(for: Self.pause)
    }
  }

  private func elect(_ doubted: [TopicPartition], in image: MetadataImage) async {
    let ends = await logEnds.ofReplicas(of: doubted, in: image).ends
    let targets = doubted.map { ElectLeaders.Target(topic: .id($0.topic), partition: $0.partition) }
    // What fails is still in doubt in the next round.
    _ = try? await metadata.electLeaders(ElectLeaders(partitions: targets, kind: .comparing(ends)))
    let left = view.image.partitions(where: \.isInDoubt).count
    guard left > 0 else { return }
    logger.once(
      key: "in doubt", .warning,
      "partitions wait for all their brokers, to compare logs; `newswire partitions elect --unclean` does without",
      ["partitions": .init(left)])
  }
}
