internal import Configuration
internal import Glibc

/// Measures the processor time of a cluster's processes on this machine.
struct ProcessCosts: Sendable {
  /// A process of the cluster.
  struct Server: Hashable, Sendable {
    /// The node's name, such as `broker-1`, or the process ID.
    let name: String
    let process: Int32
    let isBroker: Bool
  }

  /// Linux's limit. Far larger numbers would overflow into the ID of another clock.
  private static let processIDMax: Int32 = 1 << 22

  /// The known servers; empty if the cluster runs elsewhere.
  let servers: [Server]

  /// The processor time used so far, in seconds.
  struct Reading: Hashable, Sendable {
    /// This process.
    let client: Double
    /// Each server, in the order of `servers`; nil if its process does not exist.
    let servers: [Double?]
  }

  /// The processor time of a measurement, in seconds.
  struct Cost: Hashable, Sendable {
    /// This process.
    var client: Double?
    /// All brokers together; nil if they are not known, or one has ended meanwhile.
    var brokers: Double?
    /// Each server.
    var servers: [ServerCost] = []
  }

  /// The processor time of one server, in seconds.
  struct ServerCost: Hashable, Sendable {
    let name: String
    let seconds: Double
  }

  /// Reads the processor time used so far.
  func read() -> Reading {
    Reading(
      client: processorTime(CLOCK_PROCESS_CPUTIME_ID), servers: servers.map { Self.seconds(of: $0.process) })
  }

  /// The processor time used since `start`.
  func since(_ start: Reading) -> Cost {
    let end = read()
    let used = servers.indices.map { index in
      (
        server: servers[index],
        seconds: start.servers[index].flatMap { before in end.servers[index].map { $0 - before } }
      )
    }
    let brokers = used.filter(\.server.isBroker).map(\.seconds)
    return Cost(
      client: end.client - start.client,
      brokers: brokers.isEmpty || brokers.contains(nil) ? nil : brokers.reduce(0) { $0 + ($1 ?? 0) },
      servers: used.compactMap { server, seconds in seconds.map { ServerCost(name: server.name, seconds: $0) } })
  }

  /// The running servers whose process IDs are in the cluster's folder.
  static func servers(in folder: String) -> [Server] {
    ["broker", "coordinator", "group-coordinator"].flatMap { role in
      (1...ClusterPlan.nodesMax).compactMap { number in
        let name = "\(role)-\(number)"
        return SystemText.read("\(folder)/run/\(name).pid").flatMap { Int32($0.prefix { $0 != "\n" }) }
          .map { Server(name: name, process: $0, isBroker: role == "broker") }
      }
    }.filter { seconds(of: $0.process) != nil }
  }

  /// The processor time that a process has used, in seconds; nil if it does not exist.
  static func seconds(of process: Int32) -> Double? {
    // Not from /proc, whose steps of 10 ms are too coarse for short measurements.
    var (clock, time) = (clockid_t(), timespec())
    guard (1...processIDMax).contains(process), clock_getcpuclockid(process, &clock) == 0,
      clock_gettime(clock, &time) == 0
    else { return nil }
    return time.seconds
  }
}

/// The value of a processor time clock in seconds.
func processorTime(_ clock: clockid_t) -> Double {
  var time = timespec()
  clock_gettime(clock, &time)
  return time.seconds
}

extension timespec {
  fileprivate var seconds: Double { Double(tv_sec) + Double(tv_nsec) / 1e9 }
}
