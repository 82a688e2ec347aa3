internal import ClusterMetadata
internal import Messages
internal import Model
internal import Partition
internal import Transport

/// A validated `Consume` request, with one entry per partition.
struct ConsumePlan: Sendable {
  /// A partition to read, and where to start.
  struct Part: Sendable {
    let topic: TopicName
    let place: TopicPartition
    let start: ConsumeStart
    let history: ReadHistory
  }

  private static let partitionsMax = 10_000
  private static let bytesLimit = 3_670_016
  private static let bytesDefault = 1 << 20
  /// The approximate maximum size of a response while memory is short.
  private static let bytesMaxWhenShort = 64 << 10

  let partitions: [Part]
  let readOptions: ReadOptions
  /// Requested partitions that do not exist, with the reason.
  let missing: [(wanted: NewswireV1.ConsumePartition, refusal: Refusal)]

  init(_ request: NewswireV1.ConsumeRequest, _ image: MetadataImage) throws(Refusal) {
    try Self.check(partitionCount: request.partitions.count)
    try Refusal.checkLength(of: request.rack, field: "rack")
    readOptions = ReadOptions(
      isStructured: try Self.isStructured(request.form), recordsField: .consumed,
      bytesMax: try Self.bytesMax(request.maxBytes),
      untilEnd: request.untilEnd,
      // Only the leader knows the current end.
      rack: request.untilEnd ? "" : request.rack, isChecked: request.checked)
    var parts: [Part] = []
    var missing: [(wanted: NewswireV1.ConsumePartition, refusal: Refusal)] = []
    for wanted in request.partitions {
      do throws(Refusal) {
        parts += try Self.parts(wanted, image)
      } catch {
        guard [.unknownTopic, .partitionOutOfRange].contains(error.reason) else { throw error }
        missing.append((wanted, error))
      }
      guard parts.count <= Self.partitionsMax else {
        throw Refusal(
          .invalidRequest, "the topics have more than \(Self.partitionsMax) partitions in total", field: "partitions")
      }
    }
    if parts.isEmpty, let first = missing.first { throw first.refusal }
    guard Set(parts.map(\.place)).count == parts.count else {
      throw Refusal(.invalidRequest, "a partition is given twice", field: "partitions")
    }
    partitions = parts
    self.missing = missing
  }

  static func isStructured(_ form: NewswireV1.RecordsForm) throws(Refusal) -> Bool {
    switch form {
    case .unspecified, .structured: return true
    case .batches: return false
    default: throw Refusal(.invalidRequest, "there is no form \(form.rawValue)", field: "form")
    }
  }

  static func bytesMax(_ wanted: Int32) throws(Refusal) -> Int {
    guard wanted >= 0 else { throw Refusal(.invalidRequest, "max_bytes is \(wanted)", field: "max_bytes") }
    return wanted == 0 ? bytesDefault : min(Int(wanted), bytesLimit)
  }

  /// Refuses a request that names no partition, or too many.
  static func check(partitionCount: Int) throws(Refusal) {
    guard (1...partitionsMax).contains(partitionCount) else {
      throw Refusal(
        .invalidRequest, "\(partitionCount) partitions are given; 1 to \(partitionsMax) are allowed",
        field: "partitions")
    }
  }

  /// Limits the size of an answer while memory is short.
  static func limit(_ bytes: Int, in context: CallContext) -> Int {
    context.hasRoomForLarge ? bytes : min(bytes, bytesMaxWhenShort)
  }

  private static func parts(
    _ wanted: NewswireV1.ConsumePartition, _ image: MetadataImage
  ) throws(Refusal) -> [Part] {
    let topic = try image.topic(called: wanted.topic, id: wanted.topicID)
    let start = try start(wanted)
    var history = try ReadHistory(leaderEpoch: wanted.leaderEpoch, epochs: wanted.epochs)
    // Any other start does not follow on records that were read.
    if case .offset = start {} else { history = ReadHistory() }
    if let partition = wanted.partition {
      _ = try topic.state(of: partition)
      return [Part(topic: topic.name, place: topic.place(partition), start: start, history: history)]
    }
    return topic.partitions.indices.map {
      Part(topic: topic.name, place: topic.place(Int32($0)), start: start, history: history)
    }
  }

  private static func start(_ wanted: NewswireV1.ConsumePartition) throws(Refusal) -> ConsumeStart {
    func must(_ flag: Bool, _ field: String) throws(Refusal) {
      guard flag else { throw Refusal(.invalidRequest, "\(field) must be true", field: "partitions.\(field)") }
    }
    switch wanted.start {
    case nil: return .beginning
    case .offset(let offset):
      guard offset >= 0 else {
        throw Refusal(.invalidRequest, "offset \(offset) is negative", field: "partitions.offset")
      }
      return .offset(Offset(offset))
    case .timestampMs(let time): return .timestamp(Timestamp(time))
    case .beginning(let flag):
      try must(flag, "beginning")
      return .beginning
    case .end(let flag):
      try must(flag, "end")
      return .end
    }
  }
}
