internal import Certificates
internal import Configuration
internal import Glibc
internal import NewswireClient
internal import Runtime

/// The options shared by all measurements against a cluster.
struct BenchOptions: Sendable {
  private static let topicOption = CommandOption(
    "topic", short: "t", .nonEmptyText, help: "the topic, created if missing; default: a temporary one")
  private static let partitionsOption = CommandOption<Int32>(
    "partitions", short: "p", .number(1...10_000), default: "6", help: "number of partitions of a new topic")
  private static let replicationOption = CommandOption<Int32>(
    "replication-factor", .number(1...100),
    help: "number of replicas of a new topic; default: the cluster's")
  private static let producersOption = CommandOption(
    "producers", .integer(1...1000), default: "1", help: "number of producers")
  private static let clientsOption = CommandOption(
    "clients", .integer(1...1000),
    help: "number of clients, each with its own connections, that the producers share; default: one per core")
  private static let warmUpOption = CommandOption(
    "warm-up", .integer(0...1_000_000_000),
    help: "records sent before the measurement; default: a tenth of --records, for at most a tenth of --seconds")
  private static let secondsOption = CommandOption(
    "seconds", .integer(1...86_400), help: "stop after this time; without --records, writing goes on until then")
  private static let brokerOption = CommandOption<Int32>(
    "broker-pid", .number(1...Int32.max), repeatable: true,
    help: "process ID of a broker on this machine, to measure its CPU cost")
  private static let oneAtATimeFlag = CommandFlag(
    "one-at-a-time", help: "each producer waits for a record's acknowledgement before sending the next")
  private static let elsewhereFlag = CommandFlag(
    "callers-elsewhere",
    help: "with --one-at-a-time, wait on Swift's own threads instead of the client's thread")
  private static let keyedFlag = CommandFlag(
    "keyed", help: "give each record a key of 8 bytes, which chooses its partition, instead of filling batches in turn")
  static let data = CommandOption(
    "data", short: "d", .path.named("DIR"), environment: "NEWSWIRE_DATA",
    help: "the folder of 'newswire dev', with the servers' process IDs; default: derived from --ca")

  /// More than a batch of one record takes besides the value.
  private static let framingBytesMax = 256
  private static let recordsMax = 1_000_000_000_000
  private static let messageBytesKey = "max.message.bytes"

  private static let common: [any CommandLineOption] =
    [
      topicOption, partitionsOption, replicationOption, warmUpOption, secondsOption, MemoryWarmer.option, brokerOption,
      data,
    ]
    + BenchReport.options

  let topic: String?
  private(set) var partitions: Int32
  private(set) var replicationFactor: Int32?
  let records: Int64
  let recordBytes: Int
  /// True if each record has its number as its key.
  let isKeyed: Bool
  let producers: Int
  /// How many clients the producers share.
  let clients: Int
  let load: LoadKind
  /// True if callers that wait for each record run outside their client's thread.
  let callersAreElsewhere: Bool
  let warmUp: Int64
  /// The maximum duration of the warm-up; nil if all of its records are to be sent.
  let warmUpLimit: Duration?
  /// The maximum duration of the measurement; nil to continue until all records have been sent.
  let timeLimit: Duration?
  /// How many bytes of memory to touch before the measurement.
  let warmMemory: Int
  private(set) var producing: ProducerOptions
  let costs: ProcessCosts

  /// The options of one measurement, with its own defaults.
  struct Table: Sendable {
    let records: CommandOption<Int>
    let rate: CommandOption<Int>
    let linger: CommandOption<Duration>
    let recordBytes: CommandOption<Int>
    /// False if the records have to exist before the measurement, so that time alone cannot bound their number.
    let writes: Bool

    init(
      records: String, rate: String = "0", linger: String = "5ms", recordBytes: String = "1000", writes: Bool = true
    ) {
      self.writes = writes
      self.records = CommandOption(
        "records", short: "n", .integer(1...recordsMax), default: records, help: "number of records to measure")
      self.rate = CommandOption(
        "rate", .integer(0...1_000_000_000), default: rate,
        help: "total records per second, without waiting for acknowledgements; 0: as fast as possible")
      self.linger = CommandOption(
        "linger", .duration(.zero ... .seconds(60)), default: linger, help: "how long a batch waits to fill")
      self.recordBytes = CommandOption(
        "record-bytes", .size(8...(1 << 20)), default: recordBytes, help: "size of each record's value")
    }

    var all: [any CommandLineOption] {
      ofOneProducer + [oneAtATimeFlag, elsewhereFlag, producersOption, clientsOption]
    }

    /// Leaves out `--acks`, because records can be read only once all replicas have them, and `--rate`.
    var ofReading: [any CommandLineOption] {
      all.filter { ![ProducerChoices.acks.declaration.name, rate.declaration.name].contains($0.declaration.name) }
    }

    /// Leaves out the options for several producers, and for those that wait.
    var ofOneProducer: [any CommandLineOption] {
      ofCalls + [
        keyedFlag, linger, ProducerChoices.compression, ProducerChoices.batchBytes, ProducerChoices.stickyBytes,
        ProducerChoices.idempotence,
      ]
    }

    /// Leaves out options that only the client library's producers support.
    var ofCalls: [any CommandLineOption] { [records, recordBytes, rate, ProducerChoices.acks] + common }
  }

  init(_ arguments: Arguments, _ table: Table) throws {
    topic = arguments[Self.topicOption]
    partitions = arguments.value(Self.partitionsOption)
    replicationFactor = arguments[Self.replicationOption]
    recordBytes = arguments.value(table.recordBytes)
    isKeyed = arguments.contains(Self.keyedFlag)
    producers = arguments.value(Self.producersOption)
    clients = min(producers, arguments[Self.clientsOption] ?? Cores.count)
    load = try Self.load(arguments, rate: arguments.value(table.rate))
    callersAreElsewhere = arguments.contains(Self.elsewhereFlag)
    let (seconds, rate) = (arguments[Self.secondsOption], arguments.value(table.rate))
    timeLimit = seconds.map { .seconds($0) }
    let isTimed = seconds != nil && !arguments.contains(table.records) && table.writes
    let most = isTimed ? Self.recordsMax : arguments.value(table.records)
    records = Int64(min(most, rate > 0 ? seconds.map { $0 * rate } ?? .max : .max))
    warmUp = Int64(arguments[Self.warmUpOption] ?? min(Int(records), arguments.value(table.records)) / 10)
    warmUpLimit = arguments[Self.warmUpOption] == nil ? timeLimit.map { $0 / 10 } : nil
    warmMemory = try MemoryWarmer.checked(arguments.value(MemoryWarmer.option))
    var options = ProducerChoices.options(arguments)
    options.linger = arguments.value(table.linger)
    // A measurement with a lost record is worthless, so it ends there.
    options.afterFailure = .stop
    options.recordBytesMax = max(options.recordBytesMax, recordBytes + Self.framingBytesMax)
    if load != .oneAtATime { try Self.fitBuffers(of: producers, &options, into: MemoryWarmer.availableBytes) }
    producing = options
    let given = arguments.all(Self.brokerOption)
    if let missing = given.first(where: { ProcessCosts.seconds(of: $0) == nil }) {
      throw UsageError("there is no process \(missing) on this machine; check --broker-pid")
    }
    costs = ProcessCosts(
      servers: given.isEmpty
        ? Self.folder(arguments).map(ProcessCosts.servers(in:)) ?? []
        : given.map { .init(name: "broker \($0)", process: $0, isBroker: true) })
  }

  /// Leaves half of the memory to the cluster: producers that are faster than it fill their buffers.
  static func fitBuffers(of producers: Int, _ options: inout ProducerOptions, into availableBytes: Int) throws {
    let share = availableBytes / 2 / producers
    guard share < options.bufferBytes else { return }
    let available = "only \(availableBytes / 1_000_000) MB of memory are available"
    guard share >= 2 * max(options.recordBytesMax, options.batchBytes) else {
      throw UsageError("\(available); lower --producers")
    }
    options.bufferBytes = share
    StandardStreams.warn("Each producer's buffer has just \(share / 1_000_000) MB, as \(available).")
  }

  /// Takes over the numbers of partitions and replicas of a topic that exists already, and its limit for batches.
  /// For a new one, finds out the cluster's number of replicas.
  mutating func learnTopic(from client: NewswireClient) async throws {
    guard let topic, let known = try? await client.admin.describeTopics([topic]).first else {
      let planned = NewTopic(topic ?? "bench-planned", replicationFactor: replicationFactor)
      // If it is refused, so is its creation.
      let result = try await client.admin.createTopics([planned], validateOnly: true).first
      replicationFactor = (try? result?.get())?.replicationFactor ?? replicationFactor
      return
    }
    (partitions, replicationFactor) = (Int32(known.partitions.count), known.replicationFactor)
    // With compression, the limit counts other bytes than the producer.
    guard producing.compression == .none,
      let limit = try? await client.admin.describeConfigs(topic: topic, keys: [Self.messageBytesKey]).first
    else { return }
    producing.batchBytes = min(producing.batchBytes, Int(limit.value) ?? .max)
  }

  /// Creates a topic that accepts the measurement's batches.
  private func createTopic(_ name: String, by client: NewswireClient) async throws {
    let bytes = max(producing.batchBytes, recordBytes + Self.framingBytesMax)
    try await client.admin.createTopic(
      name, partitions: partitions, replicationFactor: replicationFactor,
      configs: bytes > 1 << 20 ? [Self.messageBytesKey: "\(bytes)"] : [:])
  }

  private static func load(_ arguments: Arguments, rate: Int) throws -> LoadKind {
    guard arguments.contains(oneAtATimeFlag) else { return rate == 0 ? .unpaced : .paced(Double(rate)) }
    guard rate == 0 else {
      throw UsageError("--one-at-a-time is paced by acknowledgements and cannot keep a rate; drop it, or give --rate 0")
    }
    return .oneAtATime
  }

  /// Total records per second; nil for as fast as possible.
  var rate: Double? { if case .paced(let rate) = load { rate } else { nil } }

  /// The settings that matter when results are compared.
  var settings: [JSON.Member] {
    settingsOfCalls + [
      .init(name: "batch_bytes", value: JSON(producing.batchBytes)),
      .init(name: "sticky_bytes", value: JSON(rate == nil ? producing.stickyBytes : nil)),
      .init(name: "linger_ms", value: JSON(producing.linger.seconds * 1e3)),
      .init(name: "compression", value: .string(producing.compression.rawValue)),
      .init(name: "idempotence", value: .bool(producing.isIdempotent)),
    ]
  }

  /// Leaves out how the client library's producers form and number their batches.
  var settingsOfCalls: [JSON.Member] {
    let acks =
      switch producing.acks {
      case .none: "0"
      case .leader: "1"
      case .all: "all"
      }
    return [
      .init(name: "topic", value: JSON(topic)), .init(name: "partitions", value: JSON(partitions)),
      .init(name: "replication_factor", value: JSON(replicationFactor)),
      .init(name: "records", value: JSON(records == Self.recordsMax ? nil : records)),
      .init(name: "record_bytes", value: JSON(recordBytes)), .init(name: "rate", value: JSON(rate)),
      .init(name: "keyed", value: .bool(isKeyed)), .init(name: "one_at_a_time", value: .bool(load == .oneAtATime)),
      .init(name: "callers_elsewhere", value: .bool(callersAreElsewhere)),
      .init(name: "producers", value: JSON(producers)),
      .init(name: "clients", value: JSON(clients)),
      .init(name: "acks", value: .string(acks)), .init(name: "warm_up", value: JSON(warmUp)),
      .init(name: "warm_memory", value: JSON(warmMemory == 0 ? nil : warmMemory)),
      .init(name: "time_limit_seconds", value: JSON(timeLimit?.seconds)),
    ]
  }

  /// The cluster's folder: the given one unless it belongs to another cluster, or the one that contains the certificates.
  private static func folder(_ arguments: Arguments) -> String? {
    guard case .tls(let authority, _, _)? = (try? ConnectionOptions.configuration(arguments))?.security else {
      return nil
    }
    if let folder = arguments[data] {
      let ownFile = CertificateFolder("\(folder)/tls").files(of: .node).certificate
      guard let own = SystemText.read(ownFile), let trusted = SystemText.read(authority),
        !Set(own.split(separator: "\n")).isSubset(of: trusted.split(separator: "\n"))
      else { return folder }
      StandardStreams.warn("The servers in \(folder) are not measured: their authority is not that of --ca.")
    }
    let parts = authority.split(separator: "/", omittingEmptySubsequences: false)
    return parts.count >= 3 && parts[parts.count - 2] == "tls" ? parts.dropLast(2).joined(separator: "/") : nil
  }

  /// Runs a measurement on the topic, creating it if needed. A topic without a user-given name is deleted afterwards.
  func withTopic(
    _ client: NewswireClient, _ body: (BenchTopic) async throws -> [BenchResult]
  ) async throws -> [BenchResult] {
    if let topic {
      do {
        try await createTopic(topic, by: client)
      } catch let error as NewswireError where error.reason == .topicAlreadyExists {}
      return try await body(BenchTopic(topic, client))
    }
    let interruption = try Interruption()
    var random = SystemRandom()
    let name = "bench-\(String(random.next(), radix: 36))"
    try await createTopic(name, by: client)
    @Sendable func leave() async {
      do { try await client.admin.deleteTopic(name) } catch {
        if !interruption.isInterrupted { StandardStreams.warn("the topic \(name) could not be deleted: \(error)") }
      }
      if interruption.isInterrupted { _exit(Interruption.status) }
    }
    interruption.onInterruption { Task(executorPreference: client.executor) { await leave() } }
    do {
      let results = try await body(BenchTopic(name, client))
      await leave()
      return results
    } catch {
      await leave()
      throw error
    }
  }
}

/// The topic that a measurement uses.
struct BenchTopic: Sendable {
  let name: String
  let partitions: Int32

  init(_ name: String, _ client: NewswireClient) async throws {
    self.name = name
    partitions = Int32(try await client.admin.describeTopics([name]).first?.partitions.count ?? 1)
  }
}

/// The starting position of each partition.
typealias StartPositions = [TopicPartition: StartPosition]
