internal import Model

/// Decides whether a failed request is retried.
struct RetryRules: Hashable, Sendable {
  /// What to do with a failed request.
  enum Verdict: Hashable {
    /// Send the same bytes to the current leader after a delay.
    case retry(after: Duration, refreshesMetadata: Bool)
    /// Give the records up.
    case fail
  }

  var pause = RetryBackoff()
  /// How long records may take from `send` to their acknowledgement, including retries.
  var deliveryTimeout: Duration = .seconds(120)
  /// Whether to retry requests that may already have been written.
  var repeatsUnknownOutcome = true

  func verdict(
    _ error: NewswireError, attempt: Int, openedAt: Instant, now: Instant,
    using generator: inout some RandomNumberGenerator
  ) -> Verdict {
    guard isWorthwhile(error) else { return .fail }
    let delay = pause.delay(attempt: attempt, using: &generator)
    guard now + delay < openedAt + deliveryTimeout else { return .fail }
    return .retry(after: delay, refreshesMetadata: error.concernsLeadership)
  }

  private func isWorthwhile(_ error: NewswireError) -> Bool {
    switch error.reason {
    case _ where error.leavesOutcomeUnknown: repeatsUnknownOutcome || error.isUnprocessed
    case .closed: false
    // The broker may not know a newly created topic yet. If the topic was deleted, the metadata says so.
    case _ where error.suggestsStaleMetadata: true
    // The leader's replica is damaged, so another one will take over.
    case .dataCorrupt: true
    // An earlier request is still in flight, or the broker has lost its leadership without knowing it yet.
    case .outOfOrderSequence, .unknownProducerID: true
    default: error.isRetriable
    }
  }
}

extension NewswireError {
  /// True if the same call can succeed later.
  var isWorthRetrying: Bool { isRetriable || concernsLeadership }

  /// True if the request may or may not have taken effect.
  var leavesOutcomeUnknown: Bool {
    [.outcomeUnknown, .deadlineExceeded, .unavailable, .cancelled, .internal].contains(reason)
  }

  /// True if the broker may not know a newly created topic or partition yet.
  var suggestsStaleMetadata: Bool { [.unknownTopic, .partitionOutOfRange].contains(reason) }

  /// True if the client's knowledge of the leader may be out of date.
  var concernsLeadership: Bool {
    switch reason {
    case .notLeader, .fencedLeaderEpoch, .unknownLeaderEpoch, .leaderNotAvailable, .brokerNotAvailable, .unavailable,
      .deadlineExceeded, .outcomeUnknown, .cancelled, .unknownTopic, .dataCorrupt:
      true
    default: reason.rawValue == "SHUTTING_DOWN"
    }
  }
}
