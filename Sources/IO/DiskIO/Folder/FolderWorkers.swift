public import Runtime

/// Threads for slow operations on whole replicas: opening, moving and deleting them. Swift's own thread pool has only
/// one thread per processor and must not block: work such as decompression would wait behind a slow disk.
public final class FolderWorkers: Sendable {
  private let jobs = WorkQueue<@Sendable () -> Void>()

  /// Starts `count` threads. They end once this object is released and all work is done.
  public init(count: Int) {
    for number in 1...count {
      _ = NamedThread("folders-\(number)") { [jobs] in while let job = jobs.takeFirst() { job() } }
    }
  }

  deinit { jobs.close() }

  /// Runs `work` on one of the threads, then `completion` on `loop`. Call it on `loop`.
  public func run<Answer: Sendable>(
    _ loop: EventLoop, _ work: @escaping @Sendable () -> Answer, completion: @escaping (Answer) -> Void
  ) {
    let completion = LoopBound(completion, on: loop)
    jobs.append([
      {
        let answer = work()
        loop.execute { completion.value(answer) }
      }
    ])
  }
}
