public import Model
public import SegmentedLog

extension LogFolder {
  /// Opens the logs of several replicas, most of them probably new. Returns the results in the same order.
  ///
  /// New logs are made durable together, with a few syncs in total instead of four for each. The folder then remembers
  /// that it holds them.
  public func open(
    mostlyNew wanted: [(partition: TopicPartition, configuration: LogConfiguration)], now: Timestamp
  ) -> [Result<OpenedLog, LogFailure>] {
    let sync = GroupSync()
    let begun = wanted.map { (partition, configuration) in
      Result { () throws(LogFailure) in
        try NewLog(partition, configuration, in: self, now: now, durableBy: sync)
      }
    }
    sync.passAllStops(of: begun.compactMap { try? $0.get()?.writer })
    let logs = zip(wanted, begun).map { wanted, begun in
      Result { () throws(LogFailure) in
        guard let new = try begun.get() else {
          return try open(wanted.partition, configuration: wanted.configuration, now: now)
        }
        defer { new.writer.files.forgetAll() }
        return opened(try new.finished(), new.writer.files, .new)
      }
    }
    // Makes the new folders' names durable, and any left by an earlier attempt.
    let named = Result { () throws(LogFailure) in
      try SystemCalls.syncFolder(path)
      try noteCreated(zip(wanted, logs).filter { (try? $1.get()) != nil }.map(\.0.partition))
    }
    return logs.map { $0.flatMap { log in named.map { log } } }
  }
}

/// A log whose files are being created.
private struct NewLog {
  let writer: LogWriter
  private let log: SegmentedLog

  /// Creates the files, up to the point where `sync` takes over for all of them. Nil if the folder already exists.
  init?(
    _ partition: TopicPartition, _ configuration: LogConfiguration, in folder: LogFolder, now: Timestamp,
    durableBy sync: GroupSync
  ) throws(LogFailure) {
    let files = folder.files(of: partition)
    guard try SystemCalls.size(files.path) == nil else { return nil }
    try folder.supersedeUnknown(partition)
    sync.watch(files)
    try SystemCalls.makeFolder(files.path)
    var effects: [LogEffect] = []
    let log = SegmentedLog.create(partition, configuration: configuration, now: now, into: &effects)
    writer = LogWriter(files: files)
    writer.perform(effects.map { DiskOperation(effect: $0, generation: log.generation) })
    self.log = log
  }

  /// The finished log, once the writer has performed everything.
  func finished() throws(LogFailure) -> SegmentedLog {
    var log = log
    var more: [LogEffect] = []
    for outcome in writer.takeOutcomes() {
      if case .failed(let failure) = outcome.event { throw failure }
      log.handle(outcome.event, generation: outcome.generation, into: &more)
    }
    precondition(more.isEmpty, "a new log wants more than its files")
    return log
  }
}
