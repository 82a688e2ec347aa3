internal import Configuration
internal import Glibc
internal import Model
internal import Runtime

/// `newswire dev`: runs a whole cluster on this machine.
enum DevCommand {
  private static let counts = ValueKind<Int>.integer(1...ClusterPlan.nodesMax)
  private static let brokers = CommandOption(
    "brokers", counts, help: "number of brokers; default: as many as have data in DIR, or 1")
  private static let coordinators = CommandOption("coordinators", counts, default: "1", help: "number of coordinators")
  private static let groupCoordinators = CommandOption(
    "group-coordinators", counts, default: "1", help: "number of group coordinators")
  private static let data = CommandOption(
    "data", short: "d", .path.named("DIR"), default: "./newswire-data", environment: "NEWSWIRE_DATA",
    help: "the cluster's folder; existing data is reused")
  private static let portBase = CommandOption(
    "port-base", short: "p", .integer(1024...65_300), default: "9190", help: "the first of the cluster's ports")
  private static let noRestart = CommandFlag("no-restart", help: "do not restart a node that has ended")

  static let command = Command(
    "dev", summary: "run a whole cluster on this machine",
    details: """
      Runs a cluster with TLS and its own certificates, one process per node, until Ctrl-C. A node that dies is
      restarted. Starting again with the same folder reuses its data.

      DIR contains client.env, the connection settings for a shell; tls/, the certificates and both authorities;
      run/broker-1.pid and run/broker-1.log, a node's process ID and log; and broker-1/, a node's configuration file and
      data.

      Ports: with --port-base N, the coordinator listens on N, the broker on N+1 and the group coordinator on N+2; each
      further node of a role is 3 above the previous one. Metrics and health are served 100 above, in plain HTTP on
      loopback.

      Environment variables such as NEWSWIRE_LOG_LEVEL=debug set keys for all nodes, except those in the configuration
      files. Unless NEWSWIRE_LOOPS is set, several brokers share the machine's cores.
      """,
    options: [brokers, coordinators, groupCoordinators, data, portBase, noRestart],
    examples: [
      .init("run a small cluster", "newswire dev"),
      .init("in another shell", ". newswire-data/client.env && newswire topics create news --partitions 6"),
      .init("run three brokers in another folder", "newswire dev --brokers 3 --port-base 19190 --data /tmp/three"),
    ]
  ) { arguments in
    guard arguments.value(coordinators) == 1 else {
      throw UsageError("this version runs one coordinator; more need the metadata quorum, which does not exist yet")
    }
    let folder = try ClusterFolder(arguments.value(data))
    defer { folder.unlock() }
    folder.removeClientEnvironment()
    let known = folder.brokersWithData
    let plan = ClusterPlan(
      coordinators: arguments.value(coordinators), brokers: arguments[brokers] ?? max(1, known.last ?? 1),
      groupCoordinators: arguments.value(groupCoordinators), portBase: arguments.value(portBase))
    let missing = known.filter { number in !plan.nodes.contains { $0.role == .broker && $0.number == number } }
    if !missing.isEmpty {
      StandardStreams.warn(
        "This cluster also has data on brokers that are not running: "
          + "\(missing.map { "broker-\($0)" }.joined(separator: ", ")). Partitions that only they hold cannot be read "
          + "or written. Writes with acks=all and consumer groups fail where too few replicas are left.")
    }
    let programs = try findPrograms(plan)
    let loop = try EventLoop(name: "supervisor")
    loop.start()
    defer { loop.stop() }
    try await clearLeftOvers(plan, folder)
    try checkPorts(plan)
    try folder.prepare(plan)
    let run = try DevRun(
      plan: plan, folder: folder, programs: programs, restarts: !arguments.contains(noRestart), loop: loop)
    return await run.untilStopped()
  }

  /// The folder of this executable, which also contains the services.
  private static func findPrograms(_ plan: ClusterPlan) throws -> String {
    guard let own = linkTarget("/proc/self/exe"), let slash = own.lastIndex(of: "/") else {
      throw CommandError("cannot find this program's folder: is /proc mounted?")
    }
    let programs = String(own[..<slash])
    for program in Set(plan.nodes.map(\.program)).sorted() where access("\(programs)/\(program)", X_OK) != 0 {
      throw CommandError("\(programs)/\(program) is missing: build or install it next to this program")
    }
    return programs
  }

  /// Ends the nodes left over from a cluster command that was killed, and waits for them.
  private static func clearLeftOvers(_ plan: ClusterPlan, _ folder: ClusterFolder) async throws {
    for node in plan.nodes {
      var checks = 0
      while let id = folder.leftOver(node) {
        if checks == 0 { kill(id, SIGTERM) }
        if checks == 150 { kill(id, SIGKILL) }
        checks += 1
        try await Task.sleep(for: .milliseconds(50))
      }
      folder.removeProcessID(of: node)
    }
  }

  private static func checkPorts(_ plan: ClusterPlan) throws {
    for port in plan.nodes.flatMap({ [$0.port, $0.metricsPort] }) where !isFree(port) {
      throw CommandError(
        "port \(port) is in use: stop the program that uses it, or choose other ports with --port-base N")
    }
  }

  private static func isFree(_ port: Int) -> Bool {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
    guard descriptor >= 0 else { return true }
    defer { close(descriptor) }
    var one: Int32 = 1
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &one, socklen_t(MemoryLayout<Int32>.size))
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = in_port_t(port).bigEndian
    address.sin_addr.s_addr = in_addr_t(INADDR_LOOPBACK).bigEndian
    let result = withUnsafePointer(to: address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    return result == 0 || errno != EADDRINUSE
  }
}
