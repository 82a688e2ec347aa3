internal import Messages
internal import Model
internal import Runtime
internal import Transport

/// The ID under which a producer numbers its records. Requests one from the brokers and retries until it gets it.
///
/// Belongs to the client's loop.
final class ProducerIdentity {
  private static let timeout = Duration.seconds(5)

  private let bound: LoopBound<ClusterLink>
  private let loop: EventLoop
  private let onNews: () -> Void
  /// The producer ID; nil until one has been allocated.
  private(set) var id: ProducerID?
  /// The last error while requesting an ID.
  private(set) var lastError: NewswireError?
  /// A permanent error, after which there is no point in retrying.
  private(set) var refusal: NewswireError?
  private var isAsking = false
  private var attempts = 0
  private var random = SystemRandom()

  /// `onNews` is called on the loop when there is an ID or a refusal.
  init(link: LoopBound<ClusterLink>, loop: EventLoop, onNews: @escaping () -> Void) {
    bound = link
    self.loop = loop
    self.onNews = onNews
  }

  /// Requests an ID, unless there is one or a request is in progress.
  func ask() {
    guard id == nil, !isAsking, !bound.value.isClosed else { return }
    isAsking = true
    let candidates = bound.value.channels(.broker)
    let me = LoopBound(self, on: loop)
    candidates[attempts % candidates.count].unary(
      NewswireV1.Broker.allocateProducer, .init(), options: CallOptions(timeout: Self.timeout)
    ) { result in
      me.value.answered(result)
    }
  }

  /// Clears the refusal after it has been reported, so that an ID can be requested again.
  func forgetRefusal() { refusal = nil }

  /// Discards an ID that is no longer valid.
  func discard(_ id: ProducerID) {
    if self.id == id { self.id = nil }
  }

  private func answered(_ result: Result<Response<NewswireV1.AllocateProducerResponse>, Status>) {
    switch result {
    case .success(let response):
      isAsking = false
      attempts = 0
      id = ProducerID(response.message.producerID)
      onNews()
    case .failure(let status):
      let error = NewswireError(status)
      lastError = error
      // Other errors may be one broker's own.
      guard ![.permissionDenied, .unauthenticated, .invalidRequest].contains(error.reason) else {
        isAsking = false
        refusal = error
        return onNews()
      }
      attempts += 1
      bound.value.willRetry(after: error)
      let pause = RetryBackoff().delay(attempt: attempts, using: &random)
      loop.schedule(after: pause) { [weak self] in
        self?.isAsking = false
        self?.ask()
      }
    }
  }
}
