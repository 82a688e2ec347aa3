internal import Configuration
internal import Glibc
internal import Model
internal import Runtime
internal import Simulation

/// `newswire simulate`: simulates whole clusters with faults in this process.
enum SimulateCommand {
  private static let seed = CommandOption(
    "seed", .integer(0...Int.max), help: "seed of the first history; each further one adds 1; default: random")
  private static let runs = CommandOption(
    "runs", short: "n", .integer(1...1_000_000_000), help: "number of histories; default: 100 without --minutes")
  private static let minutes = CommandOption(
    "minutes", short: "m", .number(0.001...1_000_000), help: "stop after this time, or once --runs are done")
  private static let nodes = CommandOption("nodes", .integer(1...100), default: "5", help: "initial number of brokers")
  private static let partitions = CommandOption(
    "partitions", short: "p", .integer(1...200), default: "4", help: "number of partitions written and read")
  private static let faults = CommandOption(
    "faults", FaultList.kind, default: "all", help: "faults to inject: all, none, or a comma-separated list")
  private static let jobs = CommandOption(
    "jobs", short: "j", .integer(1...256), default: "1", help: "number of histories run in parallel")
  private static let events = CommandOption(
    "events", .integer(1...100_000_000), default: "100", help: "number of events shown that led to a violation")

  static let command = Command(
    "simulate", summary: "simulate clusters with faults and check that no data is lost",
    details: """
      Each history simulates a cluster with brokers, a coordinator, group coordinators and clients in this process, \
      with simulated time, network and disks. Faults are injected first; then everything is healed, and the cluster \
      must finish its work within a time limit. The invariants are checked after every step. The same seed always \
      gives the same history, with the same hash.

      At the first violation, the history is reduced as far as possible, and its faults and the partition's last \
      events are shown.
      """,
    options: [seed, runs, minutes, nodes, partitions, faults, jobs, events, CommonOptions.output],
    examples: [
      .init("run 500 new histories", "newswire simulate --runs 500"),
      .init("repeat one of them", "newswire simulate --seed 4711 --runs 1"),
      .init("see all that led to its violation", "newswire simulate --seed 4711 --runs 1 --events 1000000"),
      .init("run for an hour on two cores", "newswire simulate --minutes 60 --jobs 2"),
      .init("inject only crashes and network partitions", "newswire simulate --faults kill,power,cut --output json"),
    ],
    glossary: .init("FAULTS", FaultKind.allCases.map { ($0.rawValue, $0.summary) })
  ) { arguments in
    var plan = HistoryPlan()
    plan.brokers = arguments.value(nodes)
    plan.partitions = arguments.value(partitions)
    plan.faults = arguments.value(faults).kinds
    let first = arguments[seed].map { UInt64($0) } ?? newSeed()
    let time = arguments[minutes].map { Duration.nanoseconds(Int64($0 * 60e9)) }
    let runs = arguments[runs] ?? (time == nil ? 100 : Int.max)
    if arguments.value(CommonOptions.output) == .table { StandardStreams.say("first seed \(first)") }
    let series = SimulationSeries(first: first, runs: runs, time: time, plan: plan)
    let outcome = await series.run(jobs: arguments.value(jobs))
    let report = SimulationReport(first: first, outcome: outcome, plan: plan, eventsMax: arguments.value(events))
    try arguments.show(text: report.text, json: report.json)
    return outcome.failure == nil ? 0 : 1
  }

  /// A random seed that is short enough to copy.
  private static func newSeed() -> UInt64 {
    var random = SystemRandom()
    return random.next() % 1_000_000_000_000
  }
}

/// The value of `--faults`.
struct FaultList: Sendable {
  let kinds: Set<FaultKind>

  static let kind = ValueKind<FaultList>(
    placeholder: "LIST",
    expectation: "all, none, or a comma-separated list of "
      + FaultKind.allCases.map(\.rawValue).joined(separator: ", ")
  ) { text in
    if text == "all" { return FaultList(kinds: Set(FaultKind.allCases)) }
    if text == "none" { return FaultList(kinds: []) }
    let words = text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
    let kinds = words.compactMap { FaultKind(rawValue: $0) }
    return kinds.count == words.count ? FaultList(kinds: Set(kinds)) : nil
  }
}
