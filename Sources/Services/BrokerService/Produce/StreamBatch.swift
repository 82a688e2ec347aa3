internal import Bytes
internal import Messages
internal import Model
internal import Observability
internal import Partition
internal import RecordBatch
internal import Runtime

/// A batch with the records of small requests of one `ProduceStream`. Belongs to the stream's loop, and is reused once
/// they are answered.
///
/// It is begun as one request, so that the stream keeps its order as for any other, and its response is then divided.
final class StreamBatch {
  /// The request with which the others must agree.
  private var first: SmallRequest
  private var records = SharedRecords()
  private var shares: [SharedRecords.Share] = []
  /// The approximate size of the requests' records.
  private(set) var bytes = 0
  private var arrived = Instant(0)
  private(set) var isAnswered = false
  /// The number of shares whose responses have been sent.
  private var sentCount = 0
  private var response = NewswireV1.ProduceResponse()
  private var baseOffset: Int64 = 0

  init(_ first: SmallRequest) { self.first = first }

  var place: TopicPartition { first.place }

  func begin(with first: SmallRequest, at now: Instant) {
    (self.first, arrived) = (first, now)
    (bytes, isAnswered, sentCount) = (0, false, 0)
    records.begin()
    shares.removeAll(keepingCapacity: true)
  }

  /// True if a request for the same partition can be added.
  func admits(_ request: SmallRequest) -> Bool { request.goes(with: first) && records.hasRoom(for: request) }

  func add(_ request: NewswireV1.ProduceRequest, bytesMax: Int, at now: Timestamp) {
    shares.append(records.add(request, bytesMax: bytesMax, at: now))
    bytes += bytesMax
  }

  /// Closes the batch, and returns the request that writes it.
  func request(in memory: ChunkAllocator) -> NewswireV1.ProduceRequest {
    NewswireV1.ProduceRequest(
      topicID: first.topic.id, partition: place.partition.rawValue, acks: first.acks.wire,
      timeout: .init(first.patience),
      batches: .bytes(records.finish(in: memory).bytes))
  }

  /// Takes the response to that request, which has been counted as one.
  func answer(_ whole: NewswireV1.ProduceResponse, countingIn metrics: BrokerMetrics, at now: Instant) {
    isAnswered = true
    (response.topic, response.topicID, response.error) = (whole.topic, whole.topicID, whole.error)
    // Copied, so that both keep the memory of their lists.
    response.partitions.removeAll(keepingCapacity: true)
    response.partitions.append(contentsOf: whole.partitions)
    baseOffset = whole.partitions.first?.baseOffset ?? 0
    metrics.produceRequests.add(shares.count - 1)
    guard whole.error == nil else { return metrics.produceRefusals.add(shares.count - 1) }
    for _ in shares.dropFirst() { metrics.produceTime.observe(now - arrived) }
  }

  /// The response to the oldest request that has had none.
  func nextResponse() -> NewswireV1.ProduceResponse {
    let share = shares[sentCount]
    sentCount += 1
    response.correlationID = share.correlationID
    if response.error == nil { response.narrow(to: share, from: baseOffset, first.acks, first.topic) }
    return response
  }
}
