internal import Configuration
internal import Glibc
internal import Model
internal import Runtime

/// Starts a cluster's processes, restarts those that die, and stops them in order.
actor Supervisor {
  /// An event for the cluster command to handle.
  enum Event: Sendable {
    /// A node has ended.
    case ended(PlannedNode, ProcessEnd, isRestarted: Bool)
    /// The cluster cannot work.
    case failed(String)
  }

  /// Environment variables that a node must not inherit.
  private static let ownVariables: Set<String> = [
    "NEWSWIRE_CONFIG", "NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", "LISTEN_FDS", "LISTEN_PID",
  ]
  /// How often a node may die early before the cluster is first ready.
  private static let earlyDeathsMax = 3
  /// How long the nodes of a role may take to stop before they are killed.
  private static let patience = Duration.seconds(7)

  let plan: ClusterPlan
  let folder: ClusterFolder
  let loop: EventLoop
  private let programs: String
  private let restarts: Bool
  private let report: @Sendable (Event) -> Void
  private var children: [String: ChildProcess] = [:]
  private var keepers: [String: Task<Void, Never>] = [:]
  private var wasReady = false
  private var isStopping = false
  private var isHasty = false

  /// Creates a supervisor; `programs` is the folder of the services' executables.
  init(
    plan: ClusterPlan, folder: ClusterFolder, programs: String, restarts: Bool, loop: EventLoop,
    report: @escaping @Sendable (Event) -> Void
  ) {
    self.plan = plan
    self.folder = folder
    self.programs = programs
    self.restarts = restarts
    self.loop = loop
    self.report = report
  }

  /// The process ID of a node, if it is running.
  func processID(of node: PlannedNode) -> Int32? { children[node.name]?.id }

  /// Starts a node, and reports what happens to it.
  func start(_ node: PlannedNode) { keepers[node.name] = Task { await keep(node) } }

  func hasBecomeReady() { wasReady = true }

  /// Stops all nodes, the coordinators last, and waits for them to end.
  func stop() async {
    isStopping = true
    for role in [NodeRole.groupCoordinator, .broker, .coordinator] {
      let nodes = plan.nodes.filter { $0.role == role }
      for node in nodes { children[node.name]?.send(isHasty ? SIGKILL : SIGTERM) }
      let killing = Task {
        try await Task.sleep(for: Self.patience)
        for node in nodes { children[node.name]?.send(SIGKILL) }
      }
      for node in nodes {
        keepers[node.name]?.cancel()
        await keepers[node.name]?.value
      }
      killing.cancel()
    }
  }

  /// Kills all remaining nodes immediately.
  func kill() {
    isHasty = true
    for child in children.values { child.send(SIGKILL) }
  }

  /// Runs a node and restarts it until the cluster is stopped.
  private func keep(_ node: PlannedNode) async {
    var pace = RestartBackoff()
    while !isStopping {
      let began = monotonicNow()
      let end: ProcessEnd
      do {
        end = try await run(node)
      } catch {
        report(.failed("\(node.name) cannot be started: \(error)"))
        return
      }
      guard !isStopping else { return }
      let pause = pace.pause(afterLiving: monotonicNow() - began)
      if !wasReady, end == .exited(2) || pace.earlyExitCount >= Self.earlyDeathsMax || !restarts {
        report(
          .failed("\(node.name) \(end); see its log: \(folder.log(of: node))\n\(folder.lastWords(of: node))"))
        return
      }
      report(.ended(node, end, isRestarted: restarts))
      guard restarts else { return }
      try? await Task.sleep(for: pause)
    }
  }

  /// Runs a node once.
  private func run(_ node: PlannedNode) async throws -> ProcessEnd {
    let log = try folder.openLog(of: node)
    defer { close(log) }
    let arguments = BoundProgram.arguments(
      program: "\(programs)/\(node.program)", arguments: ["--config", folder.configuration(of: node)])
    let child = try await ChildProcess.start(
      ChildProgram(
        path: "/proc/self/exe", arguments: arguments, environment: environment(of: node), output: log,
        isDetached: true), on: loop)
    children[node.name] = child
    // The cluster may have been stopped while the node was starting.
    if isStopping { child.send(isHasty ? SIGKILL : SIGTERM) }
    do {
      try folder.writeProcessID(child.id, of: node)
    } catch {
      report(.failed("\(error)"))
    }
    let end = await child.end
    children[node.name] = nil
    folder.removeProcessID(of: node)
    return end
  }

  private func environment(of node: PlannedNode) -> [String: String] {
    let settings = plan.settings(of: node, folder: folder.folder(of: node), tls: folder.tls)
    let own = Self.ownVariables.union(settings.map(\.environmentVariable))
    var environment = processEnvironment().filter { !own.contains($0.key) }
    if node.role == .broker, environment["NEWSWIRE_LOOPS"] == nil {
      environment["NEWSWIRE_LOOPS"] = "\(min(plan.brokerLoopCount(cores: Cores.count), 256))"
    }
    return environment
  }
}
