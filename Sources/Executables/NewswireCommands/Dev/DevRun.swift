internal import Configuration
internal import Glibc
internal import Model
internal import Runtime

/// A run of a local cluster, from start to stop.
struct DevRun: Sendable {
  private enum Wish: Sendable {
    case stop
    /// Every node is serving.
    case ready
    case supervisor(Supervisor.Event)
    /// Time has passed, and these nodes are not ready yet.
    case stillWaiting([PlannedNode])
  }

  /// How long to wait before telling the user which nodes are not ready.
  private static let patience = Duration.seconds(10)
  private static let brokersLeadMax = Duration.seconds(3)

  private let plan: ClusterPlan
  private let folder: ClusterFolder
  private let programs: String
  private let supervisor: Supervisor
  private let readiness: Readiness
  private let wishes: AsyncStream<Wish>
  private let wish: AsyncStream<Wish>.Continuation

  init(plan: ClusterPlan, folder: ClusterFolder, programs: String, restarts: Bool, loop: EventLoop) throws {
    self.plan = plan
    self.folder = folder
    self.programs = programs
    let (wishes, wish) = AsyncStream<Wish>.makeStream()
    self.wishes = wishes
    self.wish = wish
    let supervisor = Supervisor(plan: plan, folder: folder, programs: programs, restarts: restarts, loop: loop) {
      wish.yield(.supervisor($0))
    }
    self.supervisor = supervisor
    readiness = try Readiness(folder, loop: loop)
    loop.execute {
      var first: Instant?
      for number in Interruption.signals {
        loop.onSignal(number) {
          if let first, monotonicNow() - first >= Interruption.patience { Task { await supervisor.kill() } }
          first = first ?? monotonicNow()
          wish.yield(.stop)
        }
      }
    }
  }

  /// Runs the cluster until a signal arrives or no node is left, and returns the exit status.
  func untilStopped() async -> Int32 {
    let began = monotonicNow()
    StandardStreams.say("Starting \(plan.nodes.map(\.name).joined(separator: ", ")) in \(folder.path)")
    let watching = Task { await watch() }
    let status = await followWishes(since: began)
    folder.removeClientEnvironment()
    // Its calls must end before their loop does.
    watching.cancel()
    await watching.value
    return status
  }

  private func followWishes(since began: Instant) async -> Int32 {
    var living = Set(plan.nodes)
    for await wish in wishes {
      switch wish {
      case .stop:
        StandardStreams.say("Stopping")
        await supervisor.stop()
        StandardStreams.say("Stopped; the data remains in \(folder.path)")
        return 0
      case .stillWaiting(let nodes):
        for node in nodes { StandardStreams.say("\(node.name) is not serving yet; log: \(folder.log(of: node))") }
      case .ready:
        do {
          try await welcome(after: monotonicNow() - began)
        } catch {
          return await fail("\(error)")
        }
      case .supervisor(.failed(let cause)): return await fail(cause)
      case .supervisor(.ended(let node, let end, let isRestarted)):
        if !isRestarted { living.remove(node) }
        let next = isRestarted ? "restarting it" : "not restarting it (--no-restart)"
        StandardStreams.say("\(node.name) \(end); \(next)")
        if living.isEmpty { return await fail("no node is running") }
      }
    }
    return 0
  }

  private func fail(_ cause: String) async -> Int32 {
    await supervisor.stop()
    StandardStreams.warn("newswire dev: \(cause)")
    return 1
  }

  /// Starts the nodes and waits until every one is ready. Periodically reports those that are not.
  private func watch() async {
    await withTaskGroup(of: PlannedNode?.self) { group in
      var waitingFor = Set(plan.nodes)
      for node in plan.nodes {
        group.addTask {
          if node.role == .groupCoordinator { await letBrokersBegin() }
          await supervisor.start(node)
          return (try? await readiness.wait(for: node)).map { node }
        }
      }
      group.addTask { await nap() }
      while !waitingFor.isEmpty, let done = await group.next(), !Task.isCancelled {
        if let done {
          waitingFor.remove(done)
        } else {
          wish.yield(.stillWaiting(plan.nodes.filter(waitingFor.contains)))
          group.addTask { await nap() }
        }
      }
      group.cancelAll()
      if waitingFor.isEmpty { wish.yield(.ready) }
    }
  }

  /// The topic of the groups' offsets is created for the first group coordinator, on the brokers that serve by then.
  /// Spreading it over later ones would take a new cluster 20 s.
  private func letBrokersBegin() async {
    let brokers = plan.nodes.filter { $0.role == .broker }
    guard brokers.count > 1 else { return }
    await withTaskGroup { group in
      group.addTask { for broker in brokers { try? await readiness.wait(for: broker) } }
      group.addTask { try? await Task.sleep(for: Self.brokersLeadMax) }
      await group.next()
      group.cancelAll()
    }
  }

  private func nap() async -> PlannedNode? {
    try? await Task.sleep(for: Self.patience)
    return nil
  }

  /// A line that adds these programs to a shell's PATH; empty if they are already found.
  private var pathSetting: String {
    let folders = (processEnvironment()["PATH"] ?? "").split(separator: ":")
    let found = folders.first { access("\($0)/newswire", X_OK) == 0 }
    guard found.flatMap({ resolvedPath("\($0)/newswire") }) != linkTarget("/proc/self/exe") else { return "" }
    return "  export PATH=\(shellQuoted(programs)):$PATH\n"
  }

  private func welcome(after duration: Duration) async throws {
    await supervisor.hasBecomeReady()
    var table = Table("NODE", "ADDRESS", "METRICS AND HEALTH", "PROCESS", "LOG")
    for node in plan.nodes {
      let id = await supervisor.processID(of: node)
      table.add(
        node.name, node.address, "http://127.0.0.1:\(node.metricsPort)/metrics", id.map { "\($0)" } ?? "-",
        folder.log(of: node))
    }
    try folder.writeClientEnvironment(plan)
    StandardStreams.say(
      """
      The cluster is ready after \(inSeconds(duration)) s

      \(table.text)
      In another shell:
      \(pathSetting)  . \(shellQuoted(folder.clientEnvironment))
        newswire topics create news --partitions 6 --if-not-exists
        echo hello | newswire produce news
        newswire consume news --from beginning --until-end

      Ctrl-C stops it; the data remains in \(folder.path)
      """)
  }
}
