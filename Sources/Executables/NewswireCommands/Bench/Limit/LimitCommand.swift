internal import Configuration
internal import Runtime

/// `newswire bench limit`: measures what TLS and the disk of this machine allow, without any of Newswire's own code.
enum LimitCommand {
  private static let size = CommandOption(
    "bytes", .size(1 << 20...(1 << 40)), default: "1GB", help: "number of bytes sent in each measurement")
  private static let folder = CommandOption(
    "data", short: "d", .path.named("DIR"), environment: "NEWSWIRE_DATA",
    help: "a folder on the disk to measure; default: the current one")
  private static let batchBytes = CommandOption(
    "batch-bytes", .size(1 << 10...(64 << 20)), repeatable: true,
    help: "size of each write, sync, read and send; default: 128KiB and 1MiB")
  private static let warmMemory = CommandOption(
    "warm-memory", .size(0...(1 << 40)),
    help: "memory to touch and release before each measurement, as first use is slow on virtual machines; default: "
      + "twice --bytes, at most half of what is available")

  /// The kinds of measurements.
  private enum Kind: String, CaseIterable, Sendable {
    case synced
    case unsynced
    case consumed
    case answered
  }
  private static let kinds = CommandOption<Kind>(
    "only", .choice, repeatable: true,
    help: "synced: write and sync each batch; unsynced: write without syncing; consumed: read; answered: wait for "
      + "each sync; default: the first three")
  private static let rate = CommandOption(
    "rate", .integer(1...1_000_000),
    help: "answered batches per second, of which one stands for all that are due; default: as many as possible")

  static let command = Command(
    "limit", summary: "measure the limits of plain TLS and the disk, for comparison",
    details: """
      Does the minimum that a broker must do, as fast as possible, over one TLS 1.3 connection on this machine, with
      Newswire's cipher and full TLS records of 16 KiB. Produced: a receiver reads 64 KiB at a time and appends each
      batch to a file with one write, followed by an fdatasync or not. Consumed: a sender reads each batch from the page
      cache with one read and sends it with one write. Answered: the sender waits until each batch is synced, which is
      the limit for latencies, and for callers that wait for their records.

      In the results, "broker" is that thread, "client" is the thread at the other end, and a record is a batch. No
      cluster is needed.
      """,
    options: [size, folder, batchBytes, kinds, rate, warmMemory] + BenchReport.options,
    examples: [
      .init("measure everything", "newswire bench limit"),
      .init("write batches of 1 MiB, synced", "newswire bench limit --batch-bytes 1MiB --only synced"),
      .init(
        "latency at 1,000 batches per second",
        "newswire bench limit --only answered --batch-bytes 1KiB --bytes 8MiB --rate 1000"),
    ]
  ) { arguments in
    let earlier = try BenchReport.earlier(arguments)
    let machine = Machine.current()
    let bytes = arguments.value(size)
    let warm = try arguments[warmMemory].map(MemoryWarmer.checked) ?? min(2 * bytes, MemoryWarmer.availableBytes / 2)
    let chosen = arguments.all(kinds)
    guard chosen.contains(.answered) || arguments[rate] == nil && arguments[BenchReport.pictureOption] == nil else {
      throw UsageError("--rate and --picture are about latencies; add --only answered")
    }
    let batches = arguments.all(batchBytes)
    var results: [BenchResult] = []
    for kind in chosen.isEmpty ? [.synced, .unsynced, .consumed] : chosen {
      let work: TLSPipe.Work =
        switch kind {
        case .synced, .unsynced: .append(syncs: kind == .synced)
        case .answered: .answer(rate: arguments[rate].map { Double($0) })
        case .consumed: .read
        }
      for batch in batches.isEmpty ? [128 << 10, 1 << 20] : batches {
        try MemoryWarmer.warm(warm)
        let total = max(1, bytes / batch) * batch
        let pipe = TLSPipe(folder: arguments[folder] ?? ".", batchBytes: batch, totalBytes: total, work: work)
        results.append(try await measure(kind, pipe))
      }
    }
    let settings: [JSON.Member] = [
      .init(name: "bytes", value: JSON(bytes)), .init(name: "cipher", value: .string(TLSPipeSession.cipherSuite)),
      .init(name: "warm_memory", value: JSON(arguments[warmMemory])), .init(name: "rate", value: JSON(arguments[rate])),
    ]
    do {
      try BenchReport(results, settings, on: machine, arguments).show(arguments, beside: earlier)
    } catch is StandardStreams.ReaderGone {}
    return 0
  }

  private static func measure(_ kind: Kind, _ pipe: TLSPipe) async throws -> BenchResult {
    let (batch, total) = (pipe.batchBytes, pipe.totalBytes)
    let used = try await pipe.run()
    let cost =
      kind == .consumed
      ? ProcessCosts.Cost(client: used.receiver, brokers: used.sender)
      : ProcessCosts.Cost(client: used.sender, brokers: used.receiver)
    let size = batch % (1 << 20) == 0 ? "\(batch >> 20) MiB" : batch % 1024 == 0 ? "\(batch >> 10) KiB" : "\(batch) B"
    var result = BenchResult(
      name: "limit, \(kind == .consumed ? "consumed" : "produced, \(kind.rawValue)"), \(size)",
      records: Int64(total / batch), bytes: Int64(total), seconds: used.seconds, cost: cost,
      settings: [
        .init(name: "kind", value: .string(kind.rawValue)), .init(name: "batch_bytes", value: JSON(batch)),
      ])
    if case .answer(let rate) = pipe.work {
      result.latencyOf = "a batch, from when it was \(rate == nil ? "sent" : "due") until it is synced and answered"
      result.timeline = pipe.recorder.timeline
      result.correction = rate == nil ? .closedLoop(pipe.recorder.timeline.latency) : .dueTime
    }
    return result
  }
}
