public import ClusterMetadata
internal import Compression
public import DiskIO
internal import Glibc
internal import Model
internal import Observability
public import ReplicaRoster
internal import Runtime
internal import SegmentedLog

/// The broker's disk folders. All methods block, so call them off the event loops.
struct BrokerFolders: Sendable {
  /// Replaying a folder's journals takes up to 64 MiB.
  private static let recoveriesAtOnce = 4

  let all: [LogFolder]
  /// Folders that could not be opened, with the reason. The next start tries them again.
  let leftOut: [(path: String, failure: LogFailure)]
  /// Where the previous process's lanes stopped scrubbing. Every folder keeps a copy.
  let scrubBookmarks: [ScrubBookmark]

  /// Opens or creates the folders at `paths`. Throws if one is in use, damaged or belongs to another cluster. A folder
  /// is left out if its disk has failed or is too full to replay its journals, provided that another one can be opened.
  init(paths: [String], logger: Logger) throws {
    // A new folder may lie within another new one.
    let areAllThere = paths.allSatisfy { access($0, F_OK) == 0 }
    let outcomes = paths.map(onThreads: areAllThere ? Self.recoveriesAtOnce : 1, named: "replay") { path in
      var random = SystemRandom()
      return Result { () throws(LogFailure) in
        try LogFolder(path: path, random: &random, folderCount: paths.count, decompressor: decompressRecords)
      }
    }
    var folders: [LogFolder] = []
    var leftOut: [(path: String, failure: LogFailure)] = []
    for (path, outcome) in zip(paths, outcomes) {
      do throws(LogFailure) {
        folders.append(try outcome.get())
      } catch {
        guard Self.isOfDisk(error) else { throw error }
        logger.error("disk folder left out", ["folder": "\(path)", "cause": "\(error)"])
        leftOut.append((path, error))
      }
    }
    if folders.isEmpty, let failure = leftOut.first?.failure { throw failure }
    for folder in folders {
      guard folders.filter({ $0.id == folder.id }).count == 1 else {
        throw Refusal(.dataCorrupt, "\(folder.path) has the same id as another folder: it is a copy")
      }
      if let drawback = folder.fileSystemDrawback {
        logger.warning("unsuitable file system", ["folder": "\(folder.path)", "cause": "\(drawback)"])
      }
    }
    all = folders
    self.leftOut = leftOut
    scrubBookmarks = folders.lazy.map { $0.scrubBookmarks() }.first { !$0.isEmpty } ?? []
    _ = try knownCluster()
  }

  private static func isOfDisk(_ failure: LogFailure) -> Bool {
    switch failure {
    // The empty mount point of a disk that is not mounted may belong to root, or lack the folder's parent.
    case .disk(_, _, let code, _): code == EACCES || code == ENOENT || failure.isDeviceFailure
    case .diskFull: true
    default: false
    }
  }

  /// The cluster that the folders belong to; nil if all of them are new.
  func knownCluster() throws -> UUID128? {
    let known = all.compactMap { folder in folder.clusterID.map { (folder, $0) } }
    for (folder, id) in known where id != known.first?.1 {
      throw Refusal(.clusterMismatch, "\(folder.path) belongs to cluster \(id), unlike the other folders")
    }
    return known.first?.1
  }

  /// Binds the folders to the cluster.
  func bind(to cluster: UUID128) throws {
    do {
      for folder in all { try folder.bind(to: cluster) }
    } catch .wrongFolder(let finding) {
      throw Refusal(.clusterMismatch, finding)
    }
  }

  /// Records in all folders that the process is about to register, or has registered under `epoch`. A folder whose disk
  /// fails is not used any more; the others still are. A new process is still recorded in it, if possible.
  func note(_ process: UUID128, epoch: Int64? = nil, _ health: DiskHealth) {
    for folder in all where epoch == nil || health.failure(of: folder.id) == nil {
      do throws(LogFailure) {
        if let epoch { try folder.confirm(process, epoch: epoch) } else { try folder.begin(process) }
      } catch {
        // A full disk may have no room for the file. The folder's use is then unknown, as it was before.
        if !error.isTransient { health.failed(folder.id, error) }
      }
    }
  }

  subscript(id: UUID128) -> LogFolder? { all.first { $0.id == id } }

  /// Opens all replicas, in several folders at once.
  func openAll(now: Timestamp, logger: Logger) throws -> [FoundReplica<OpenedLog>] {
    let listed = try all.map { folder in (folder, try folder.partitions()) }
    let found = listed.map(onThreads: Self.recoveriesAtOnce, named: "recover") { folder, places in
      let outcomes = folder.open(places.map { ($0, LogConfiguration()) }, now: now)
      let found = zip(places, outcomes).map { FoundReplica(place: $0, folder: folder.id, outcome: $1) }
      report(found, in: folder, logger)
      return found
    }
    return Array(found.joined())
  }

  /// Logs that are whole share one line. Thousands of lines would make journald drop the errors that follow.
  private func report(_ found: [FoundReplica<OpenedLog>], in folder: LogFolder, _ logger: Logger) {
    var (count, scannedBytes) = (0, 0)
    for replica in found {
      switch replica.outcome.map(\.report) {
      case .success(let report) where report.wasClean: break
      case .success(let report):
        count += 1
        scannedBytes += report.scannedBytes
        guard let finding = report.finding else { break }
        logger.info(
          "unfinished write cut off",
          ["partition": "\(replica.place)", "cut": .init(report.cutBytes), "finding": "\(finding)"])
      case .failure(let failure):
        logger.error(
          "log cannot be opened", ["partition": "\(replica.place)", "folder": "\(folder.path)", "cause": "\(failure)"])
      }
    }
    guard count > 0 else { return }
    logger.info("logs recovered", ["folder": "\(folder.path)", "count": .init(count), "scanned": .init(scannedBytes)])
  }
}

extension OpenedLog: ReplicaLog {
  /// How far the log reaches.
  public var reach: OffsetAndEpoch { OffsetAndEpoch(lastEpoch: lastEpoch, endOffset: logEndOffset) }
}

extension LogFailure {
  /// True if the disk or its file system is at fault, and not just one name in it.
  var isDeviceFailure: Bool {
    guard case .disk(_, _, let code, _) = self else { return false }
    // A lack of space is a `disk` failure only if a sync has met it.
    return [EIO, EROFS, EUCLEAN, EBADMSG, ENXIO, ENODEV, ESTALE, ENOTCONN, ENOSPC, EDQUOT].contains(code)
  }
}
