internal import Bytes
internal import Model
public import Runtime
internal import SegmentedLog
internal import Synchronization

/// The disk threads of one event loop: for each disk folder, one that writes and one that reads data not in memory.
///
/// They implement group commit. The loop hands over the operations of each tick at its end. The writing thread takes
/// all that are waiting, writes them, syncs each file once, and wakes the loop once. The next group collects in the
/// meantime. A slow disk delays only the logs stored on it.
public final class DiskThreads: Sendable {
  /// The loop that owns the logs.
  public let loop: EventLoop
  /// How many loops share the broker's disks and memory.
  public let loopCount: Int
  /// The maximum number of bytes waiting to be written to one folder. Further appends are refused.
  public let waitingBytesMax: Int
  /// Memory in which the loop's logs keep their latest batches for readers.
  let tailMemory: TailMemory
  private let folders = Mutex<[ObjectIdentifier: FolderThreads]>([:])
  /// Operations collected in this tick.
  private let gathering: LoopBound<Gathering>

  /// How many small reads the searches of one tick may take on the loop. One takes 10 to 30, and a call can ask for
  /// thousands.
  private static let searchStepsMax = 256

  /// State of the current tick. Belongs to the loop.
  private final class Gathering {
    /// The folders whose logs have operations to hand over.
    var folders: [FolderThreads] = []
    /// Memory for stamped batch headers.
    let heads = ChunkAllocator()
    /// Memory for batches that are verified and then sent. Readers of old records hold theirs for longer, which must
    /// not starve readers of new ones.
    let sendable: (new: ReadBuffers, old: ReadBuffers)
    var scratch: ByteStorage?
    var searchSteps = 0
    /// The rules of the log configured last. The next log is likely to share them.
    var rules = LogRules(LogConfiguration())

    init(_ share: ReadersShare) {
      sendable = (ReadBuffers(countMax: share.newBuffers), ReadBuffers(countMax: share.oldBuffers))
    }
  }

  /// Creates the disk threads of `loop`, one of `loopCount` that share the memory for readers. The loop must be running
  /// before anything is appended.
  public init(loop: EventLoop, loopCount: Int = 1, waitingBytesMax: Int = 64 << 20) {
    self.loop = loop
    self.loopCount = loopCount
    self.waitingBytesMax = waitingBytesMax
    let share = ReadersShare(loopCount: loopCount)
    tailMemory = TailMemory(bytesMax: share.tailBytes)
    gathering = LoopBound(Gathering(share), on: loop)
    gathering.execute { [weak self] _ in loop.addTickHook { self?.handOver() } }
  }

  /// Finishes the pending operations and ends the threads. Close the logs first.
  public func stop() {
    for folder in folders.withLock({ Array($0.values) }) { folder.stop() }
  }

  /// The size of all batches that are not on disk yet. Call it on the loop.
  public var waitingBytes: Int {
    folders.withLock { Array($0.values) }.reduce(0) { $0 + $1.backlog.bytes }
  }

  /// The threads of the disk folder that contains these files. Started with its first log.
  func threads(for files: PartitionFiles) -> FolderThreads {
    folders.withLock { folders in
      if let known = folders[files.folder] { return known }
      files.countWriter()
      let new = FolderThreads(loop, progress: files.progress)
      folders[files.folder] = new
      return new
    }
  }

  /// The rules for `configuration`, shared between logs where possible. Call it on the loop.
  func rules(_ configuration: LogConfiguration) -> LogRules {
    if gathering.value.rules.configuration != configuration { gathering.value.rules = LogRules(configuration) }
    return gathering.value.rules
  }

  /// Begins the log's handover of this tick.
  func beginHandover(of log: PartitionLog) -> Handover {
    let folder = log.threads.gathering.value
    if folder.handovers.isEmpty { gathering.value.folders.append(log.threads) }
    return folder.beginHandover(of: log)
  }

  private func handOver() {
    let gathering = gathering.value
    gathering.searchSteps = 0
    guard !gathering.folders.isEmpty else { return }
    for folder in gathering.folders { folder.handOver() }
    gathering.folders.removeAll(keepingCapacity: true)
  }

  /// Counts a read of a search on the loop. Returns false if this tick has had enough of them.
  func takeSearchStep() -> Bool {
    gathering.value.searchSteps += 1
    return gathering.value.searchSteps <= Self.searchStepsMax
  }

  /// Memory from which old or new batches are sent. Use it on the loop.
  func buffers(forOld areOld: Bool) -> ReadBuffers {
    areOld ? gathering.value.sendable.old : gathering.value.sendable.new
  }

  /// Memory for batches that are only verified, shared by all. Use it on the loop.
  var scratch: ByteStorage {
    let scratch = gathering.value.scratch ?? ByteStorage(capacity: ReadBuffers.bufferBytes)
    gathering.value.scratch = scratch
    return scratch
  }

  /// Frees the memory that is kept for writing and reading. Call it every few seconds, on the loop.
  public func rest() {
    let gathering = gathering.value
    gathering.heads.rest()
    gathering.sendable.new.rest()
    gathering.sendable.old.rest()
    gathering.scratch = nil
    folders.withLock { for folder in $0.values { folder.gathering.value.rest() } }
  }

  /// Copies the first bytes of a batch, so that they can be changed.
  func copyHead(_ bytes: ByteSlice, count: Int) -> (head: ByteSlice, bytes: UnsafeMutableRawBufferPointer) {
    let (storage, offset) = gathering.value.heads.room(for: count)
    let target = UnsafeMutableRawBufferPointer(start: storage.base + offset, count: count)
    bytes.withUnsafeBytes { target.copyMemory(from: UnsafeRawBufferPointer(rebasing: $0[..<count])) }
    return (ByteSlice(storage, offset: offset, count: count), target)
  }
}
