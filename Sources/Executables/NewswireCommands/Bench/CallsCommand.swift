internal import Configuration
internal import Messages
internal import Model
internal import NewswireClient
internal import Runtime
internal import Transport

/// `newswire bench calls`: measures the cost of a small call.
enum CallsCommand {
  private enum Kind: String, CaseIterable, Sendable {
    case empty
    case produce
  }

  private static let table = BenchOptions.Table(records: "500000", recordBytes: "100")
  private static let kind = CommandOption<Kind>(
    "call", .choice, default: "produce",
    help: "empty: a health check with almost no content; produce: one record in structured form")
  private static let inFlight = CommandOption(
    "under-way", .integer(1...10_000), default: "256", help: "number of concurrent calls")

  static let command = Command(
    "calls", summary: "measure many concurrent small calls over one connection",
    details: "Calls the first active broker. --records sets the number of calls.",
    options: table.ofCalls + [kind, inFlight],
    examples: [
      .init("send one record per call", "newswire bench calls --acks 1"),
      .init("make empty calls", "newswire bench calls --call empty"),
      .init("call at a steady rate", "newswire bench calls --rate 20000 --under-way 1000"),
    ],
    action: inCluster { client, arguments in
      var chosen = try BenchOptions(arguments, table)
      let earlier = try BenchReport.earlier(arguments)
      if arguments.value(kind) != .empty { try await chosen.learnTopic(from: client) }
      let options = chosen
      let machine = Machine.current()
      let loop = try EventLoop(name: "calls")
      loop.start()
      defer { loop.stop() }
      let channel = try await channel(client, try ConnectionOptions.configuration(arguments), loop)
      defer { channel.close() }
      let inFlight = arguments.value(inFlight)
      let results: [BenchResult]
      switch arguments.value(kind) {
      case .empty:
        results = [
          try await measure("empty call", options, inFlight, recordBytes: 0) { plan in
            try await CallLoad.run(channel, GrpcHealthV1.Health.check, plan) { _ in GrpcHealthV1.HealthCheckRequest() }
          }
        ]
      case .produce:
        results = try await options.withTopic(client) { topic in
          let request = produceRequest(topic, options)
          return [
            try await measure("produce call", options, inFlight, recordBytes: options.recordBytes) { plan in
              try await CallLoad.run(channel, NewswireV1.Broker.produce, plan, request: request)
            }
          ]
        }
      }
      let settings =
        options.settingsOfCalls + [
          .init(name: "call", value: .string(arguments.value(kind).rawValue)),
          .init(name: "under_way", value: JSON(inFlight)),
        ]
      try BenchReport(results, settings, on: machine, arguments).show(arguments, beside: earlier)
    })

  private static func measure(
    _ name: String, _ options: BenchOptions, _ inFlight: Int, recordBytes: Int, _ run: (CallPlan) async throws -> Void
  ) async throws -> BenchResult {
    let recorder = Recorder()
    func plan(_ calls: Int64, until end: Instant) -> CallPlan {
      CallPlan(
        calls: calls, end: end, inFlight: inFlight, rate: options.rate, recordBytes: Int64(recordBytes),
        recorder: recorder)
    }
    if options.warmUp > 0 { try await run(plan(options.warmUp, until: options.warmUpEnd)) }
    try MemoryWarmer.warm(options.warmMemory)
    recorder.begin()
    let before = options.costs.read()
    let began = monotonicNow()
    try await run(plan(options.records, until: options.end))
    let timeline = recorder.timeline
    let calls = timeline.records
    let seconds = options.seconds(since: began, records: calls)
    return BenchResult(
      name: name, records: calls, bytes: calls * Int64(recordBytes), seconds: seconds,
      cost: options.costs.since(before),
      latencyOf: options.rate == nil ? "a call" : "a call, from when it was due until it is answered",
      timeline: timeline,
      correction: options.rate == nil ? .closedLoop(timeline.latency) : .dueTime)
  }

  /// Creates requests with one record each, for each partition in turn.
  private static func produceRequest(
    _ topic: BenchTopic, _ options: BenchOptions
  ) -> @Sendable (Int64) -> NewswireV1.ProduceRequest {
    let values = Values(count: options.recordBytes)
    let acks: NewswireV1.Acks =
      switch options.producing.acks {
      case .none: .none
      case .leader: .leader
      case .all: .all
      }
    return { number in
      NewswireV1.ProduceRequest(
        topic: topic.name, partition: Int32(number % Int64(topic.partitions)), acks: acks,
        records: [NewswireV1.Record(value: Array(values[number]))])
    }
  }

  private static func channel(
    _ client: NewswireClient, _ configuration: ClientConfiguration, _ loop: EventLoop
  ) async throws -> Channel {
    let nodes = try await client.admin.describeCluster().nodes
    guard let broker = nodes.first(where: { $0.role == .broker && $0.state == .active }),
      let (host, port) = HostPort.split(broker.address)
    else { throw CommandError("the cluster has no active broker") }
    var tls: TLSContext?
    if case .tls(let authority, let certificate, let key) = configuration.security {
      tls = try TLSContext(
        .client, TLSConfiguration(certificatePath: certificate, keyPath: key, nodeAuthorityPath: authority))
    }
    return Channel(host: host, port: port, tls: tls, loop: loop)
  }
}
