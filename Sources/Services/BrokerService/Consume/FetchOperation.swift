internal import Bytes
internal import ClusterMetadata
internal import DiskIO
internal import Messages
internal import Model
internal import Node
internal import Observability
internal import Partition
internal import Runtime
internal import SegmentedLog
internal import Transport

/// One `Fetch` call: reads each partition, and waits for more if that gave too little. Belongs to the call's loop. Keeps
/// itself alive until it has answered.
final class FetchOperation: CursorOwner {
  private typealias API = NewswireV1
  static let waitMax = Duration.seconds(60)
  /// How much longer to wait for partitions that have not answered when others have: another broker may have to be
  /// asked.
  private static let silenceMax = Duration.seconds(2)
  /// How long partitions wait for those before them to read first.
  private static let turnsPatience = Duration.milliseconds(200)
  /// The size of a partition's numeric answer fields, and of its epochs.
  private static let partitionBytesMax = 90 + EpochStart.toldMax * 18

  private let call: UnaryCall<NewswireV1.FetchResponse>
  private let calls: BrokerCalls
  private let lane: BrokerLane
  /// By the index in the request; nil for a partition that was refused at once.
  private var cursors: [ConsumeCursor?] = []
  private var share: MemoryBudget.Share?
  /// Where each partition begins.
  private var offsets: [Int64] = []
  private var relays = ReadRelays()
  private var answers: [NewswireV1.FetchedPartition] = []
  private var isStructured = false
  /// The batches of each partition, or its packed records.
  private var payloads: [[Payload]] = []
  /// How many bytes each partition has given.
  private var sizes: [Int] = []
  private var turns = FetchTurns()
  /// Only one reads at a time, so that the first partitions get their share of the bytes first.
  private var reading: ConsumeCursor?
  private var isPumping = false
  private var bytes = 0
  /// The memory reserved for the records in the answer and for those being read.
  private var reservedBytes = 0
  private var wantedBytes = 0...0
  /// Less than the caller wants if memory is short, or the answer is full.
  private var bytesMax = 0
  private var isWaitOver = false
  private var hasFailures = false
  /// True once the answer waits only for silent partitions, and their time is running.
  private var isSilenceTimed = false
  /// When a partition of this broker last answered. Thousands on other loops take their time, one after another.
  private var answeredHereAt = Instant(0)
  private var timers: [LoopTimer] = []
  private var ending: Int?
  private var keptAlive: FetchOperation?

  init(_ call: UnaryCall<NewswireV1.FetchResponse>, _ calls: BrokerCalls) {
    self.call = call
    self.calls = calls
    lane = calls.lanes.here(call.loop)
  }

  func start(_ request: NewswireV1.FetchRequest) {
    calls.metrics.fetchRequests.add()
    do throws(Refusal) {
      if lane.isStopping { throw Refusal.stopping }
      try begin(request)
    } catch {
      call.fail(Status(error, node: calls.nodeName))
    }
  }

  private func begin(_ request: NewswireV1.FetchRequest) throws(Refusal) {
    try ConsumePlan.check(partitionCount: request.partitions.count)
    try Refusal.checkLength(of: request.rack, field: "rack")
    guard request.minBytes >= 0 else {
      throw Refusal(.invalidRequest, "min_bytes is \(request.minBytes)", field: "min_bytes")
    }
    isStructured = try ConsumePlan.isStructured(request.form)
    bytesMax = try ConsumePlan.bytesMax(request.maxBytes)
    let wait = min(request.maxWait?.duration ?? .zero, Self.waitMax)
    guard wait >= .zero else { throw Refusal(.invalidRequest, "max_wait is negative", field: "max_wait") }
    share = try calls.budget.admit(request.partitions.count, .reader, of: call.context)

    keptAlive = self
    call.onCancel = { [weak self] _ in self?.close() }
    offsets = request.partitions.map(\.offset)
    payloads = request.partitions.map { _ in [] }
    sizes = request.partitions.map { _ in 0 }
    // A refused partition waits for the others, and its names may have megabytes.
    answers = request.partitions.map {
      API.FetchedPartition(
        topic: $0.topic.cut(toBytes: TopicName.lengthMax), topicID: $0.topicID.count > 16 ? [] : $0.topicID,
        partition: $0.partition, highWatermark: -1, logStartOffset: -1,
        lastStableOffset: -1, nextOffset: $0.offset)
    }
    cursors = request.partitions.indices.map { cursor(at: $0, of: request) }
    // The entries of thousands of partitions have to fit into the message too.
    let entriesBytes = answers.reduce(0) { $0 + $1.topic.utf8.count + Self.partitionBytesMax }
    bytesMax = max(1, min(bytesMax, TopicConfiguration.messageBytesLimit - entriesBytes))
    wantedBytes = min(max(1, Int(request.minBytes)), bytesMax)...bytesMax
    isWaitOver = wait == .zero
    if !isWaitOver { after(wait) { $0.endWait() } }
    ending = lane.whenStopping { [weak self] in
      self?.turns.giveUpOrder()
      self?.endWait()
      self?.giveUpSilent(.stopping)
    }
    openCursors()
  }

  private func after(_ delay: Duration, _ body: @escaping (FetchOperation) -> Void) {
    timers.append(call.loop.schedule(after: delay) { [weak self] in self.map(body) })
  }

  private func cursor(at index: Int, of request: NewswireV1.FetchRequest) -> ConsumeCursor? {
    let wanted = request.partitions[index]
    do throws(Refusal) {
      let topic = try lane.image.topic(called: wanted.topic, id: wanted.topicID)
      answers[index].topic = topic.name.description
      answers[index].topicID = topic.id.bytes
      _ = try topic.state(of: wanted.partition)
      guard wanted.offset >= 0, wanted.maxBytes >= 0, wanted.leaderEpoch ?? 0 >= 0 else {
        throw Refusal(.invalidRequest, "offset, max_bytes or leader_epoch is negative", field: "partitions")
      }
      let own = wanted.maxBytes == 0 ? bytesMax : min(Int(wanted.maxBytes), bytesMax)
      let readOptions = ReadOptions(
        isStructured: isStructured, recordsField: .fetched, bytesMax: own, untilEnd: false,
        leaderKnownAs: wanted.leaderEpoch.map { LeaderEpoch($0) }, rack: request.rack, isChecked: request.checked)
      let part = ConsumePlan.Part(
        topic: topic.name, place: topic.place(wanted.partition), start: .offset(Offset(wanted.offset)),
        history: try ReadHistory(leaderEpoch: nil, epochs: wanted.epochs))
      return ConsumeCursor(part, readOptions, calls, call.context, index: index, owner: self)
    } catch {
      refuse(index, error)
      return nil
    }
  }

  private func openCursors() {
    let valid = cursors.compactMap(\.self)
    let leaderless = valid.filter { lane.image.partition($0.place)?.leader == nil }
    turns = FetchTurns(valid.map(\.index), leaderless: Set(leaderless.map(\.index)))
    after(Self.turnsPatience) {
      $0.turns.giveUpOrder()
      $0.pump()
    }
    // Nothing is read before it is known which partitions share a relay.
    isPumping = true
    for cursor in cursors { cursor?.open() }
    isPumping = false
    turns.gather { cursors[$0]?.relay.map(ObjectIdentifier.init) }
    pump()
  }

  func relay(over channel: Channel, _ readOptions: ReadOptions) -> any ReadRelay {
    relays.relay(over: channel, readOptions) {
      FetchRelay(channel, readOptions, call.context) { [weak self] in
        self.map { ($0.wantedBytes.lowerBound - $0.bytes, $0.room) } ?? (0, 0)
      }
    }
  }

  /// How many more bytes may be read.
  private var room: Int { bytesMax - bytes }

  /// Makes the answer a small one if memory is short. A single read of batches needs none: it can be sent from its file.
  private func limitToMemory() {
    guard takesMemory, reading == nil else { return }
    // While the answer is empty, its limit can rise again as memory frees up.
    bytesMax = max(bytes, ConsumePlan.limit(bytes == 0 ? wantedBytes.upperBound : bytesMax, in: call.context))
  }

  private var takesMemory: Bool { isStructured || answers.count > 1 || wantedBytes.lowerBound > 1 }

  // MARK: Turns

  func isReady(_ cursor: ConsumeCursor) {
    turns.isReady(cursor.index)
    pump()
  }

  private func pump() {
    guard !isPumping else { return }
    isPumping = true
    limitToMemory()
    while reading == nil, keptAlive != nil, bytes < bytesMax, let index = turns.next(), let cursor = cursors[index] {
      guard turns.silent.contains(index) || wantsMore else { continue }
      reading = cursor
      let next = max(1, min(cursor.readOptions.bytesMax - sizes[index], room))
      if takesMemory { reserve(bytes + next) }
      cursor.read(bytesMax: next)
    }
    isPumping = false
    answerIfEnough()
  }

  /// True while partitions that have answered are asked again.
  private var wantsMore: Bool { !isWaitOver && bytes < min(wantedBytes.lowerBound, bytesMax) }

  private func reserve(_ bytes: Int) {
    call.context.reserve(bytes - reservedBytes)
    reservedBytes = bytes
  }

  func took(_ step: ReadStep, _ cursor: ConsumeCursor) {
    guard keptAlive != nil, cursor === reading else { return }
    reading = nil
    if cursor.relay == nil, turns.silent.contains(cursor.index), case .answer = step { answeredHereAt = call.loop.now }
    switch step {
    case .answer(let answer, let packed, _): take(answer, packed, cursor)
    // A partition without an answer yet will give one as soon as it can.
    case .waiting: break
    case .failed(let refusal):
      refuse(cursor.index, refusal)
      turns.settle(cursor.index)
    }
    if takesMemory { reserve(bytes) }
    pump()
  }

  func fail(_ cursor: ConsumeCursor, _ refusal: Refusal) {
    guard keptAlive != nil else { return }
    refuse(cursor.index, refusal)
    turns.settle(cursor.index)
    pump()
  }

  private func take(_ answer: NewswireV1.ConsumeResponse, _ records: PackedRecords, _ cursor: ConsumeCursor) {
    let index = cursor.index
    turns.settle(index)
    answers[index].highWatermark = answer.highWatermark
    answers[index].logStartOffset = answer.logStartOffset
    answers[index].lastStableOffset = answer.lastStableOffset
    answers[index].leaderEpoch = answer.leaderEpoch
    let size = answer.batches.count + records.weight
    let wasFullElsewhere = answer.highWatermark < 0
    guard bytes == 0 || bytes + size <= bytesMax && !wasFullElsewhere else {
      // What does not fit is left for the next fetch, which need not wait for it. The answer counts as full, or every
      // other partition would be read in vain.
      bytesMax = bytes
      isWaitOver = true
      return
    }
    guard sizes[index] == 0 || sizes[index] + size <= cursor.readOptions.bytesMax else { return isWaitOver = true }
    if answer.nextOffset != offsets[index] { answers[index].epochs = cursor.history.epochStarts }
    answers[index].nextOffset = answer.nextOffset
    if size > 0 {
      bytes += size
      sizes[index] += size
      payloads[index].append(isStructured ? .bytes(records.bytes) : answer.batches)
      answers[index].batchesBytes += Int32(answer.batches.count)
    }
    // Records hardly ever fill an answer exactly. The next partition would have a whole batch read for what is left.
    if room < min(size, bytesMax / 8), bytes >= wantedBytes.lowerBound { bytesMax = bytes }
    // Asked again, the cursor waits until there is more.
    if wantsMore, sizes[index] < cursor.readOptions.bytesMax { turns.isReady(index) }
  }

  /// Reports an error of the partition. If it has already given records, they are returned, and the next fetch gets the
  /// error.
  private func refuse(_ index: Int, _ refusal: Refusal) {
    hasFailures = true
    guard sizes[index] == 0 else { return }
    answers[index].error = API.ErrorDetail(refusal)
    (answers[index].nextOffset, answers[index].epochs) = (offsets[index], [])
    let end = refusal.metadata["log_end_offset"].flatMap(Int64.init) ?? -1
    answers[index].logStartOffset = refusal.metadata["log_start_offset"].flatMap(Int64.init) ?? -1
    (answers[index].highWatermark, answers[index].lastStableOffset) = (end, end)
  }

  // MARK: The answer

  /// Stops waiting for more records. Partitions that have not answered still have to.
  private func endWait() {
    isWaitOver = true
    if let cursor = reading, !turns.silent.contains(cursor.index) { reading = nil }
    pump()
  }

  private func endSilence() {
    guard turns.silent.count < cursors.count else {
      // There is nothing to answer with yet, so hold the call until its deadline.
      return after(Self.silenceMax) { $0.endSilence() }
    }
    let left = answeredHereAt + Self.silenceMax - call.loop.now
    if left > .zero, let reading, reading.relay == nil { return after(left) { $0.endSilence() } }
    giveUpSilent(Refusal(.leaderNotAvailable, "the partition's leader has not answered in time"))
  }

  /// Answers without the partitions that are still silent.
  private func giveUpSilent(_ refusal: Refusal) {
    guard keptAlive != nil, !turns.silent.isEmpty else { return }
    reading = nil
    for index in turns.silent {
      refuse(index, refusal)
      turns.settle(index)
    }
    answerIfEnough()
  }

  private func answerIfEnough() {
    guard keptAlive != nil, !wantsMore || hasFailures else { return }
    if reading == nil, bytes > 0, turns.awaitsOnlyLeaders {
      return giveUpSilent(Refusal(.leaderNotAvailable, "the partition has no leader at the moment"))
    }
    guard reading == nil, turns.silent.isEmpty || bytes >= bytesMax else {
      if !isSilenceTimed { after(Self.silenceMax) { $0.endSilence() } }
      isSilenceTimed = true
      return
    }
    close()
    call.trailers = calls.trailers
    var response = API.FetchResponse(partitions: answers)
    let filled = Array(payloads.joined())
    if isStructured, !filled.isEmpty {
      call.reply(pieces: response.pieces(records: payloads.map { $0.compactMap(\.slice) }))
    } else if filled.count <= 1 {
      response.batches = filled.first ?? .none
      call.reply(response)
    } else if filled.allSatisfy({ $0.slice != nil }), call.context.hasRoomToForward {
      response.batches = Payload(filled.compactMap(\.slice))
      call.reply(response)
    } else {
      reply(response, joining: filled)
    }
  }

  /// Joins the batches. Otherwise, a slow caller would keep all of their files open, or memory that requests need.
  private func reply(_ response: NewswireV1.FetchResponse, joining batches: [Payload]) {
    call.context.reserve(bytes)
    runOffLoop(call.loop) {
      Result { () throws(LogFailure) in
        var response = response
        let contents = try batches.map { (payload) throws(LogFailure) in try payload.contents() }
        response.batches = .bytes(ByteSlice(joining: contents))
        return response
      }
    } completion: { [call, bytes, node = calls.nodeName] (result: Result<API.FetchResponse, LogFailure>) in
      call.context.reserve(-bytes)
      switch result {
      case .success(let response): call.reply(response)
      // The next fetch rechecks the files, and reports damage for its own partition.
      case .failure(.damaged): call.fail(Status(.unavailable, "a log has changed while it was being read: fetch again"))
      case .failure(let failure): call.fail(Status(failure.refusal("fetch"), node: node))
      }
    }
  }

  private func close() {
    reserve(0)
    for cursor in cursors { cursor?.close() }
    (cursors, share) = ([], nil)
    reading = nil
    for timer in timers { timer.cancel() }
    timers = []
    if let ending = ending.take() { lane.stopWaitingForEnd(ending) }
    keptAlive = nil
  }
}
