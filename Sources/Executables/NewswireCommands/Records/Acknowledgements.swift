internal import NewswireClient
internal import Synchronization

/// Counts the results of the records that a command has sent.
final class Acknowledgements: Sendable {
  private struct State {
    var records: Int64 = 0
    var bytes: Int64 = 0
    var failed: Int64 = 0
    var error: NewswireError?
    var firstFailed: Int64?
    var hasLoss = false
  }

  private let state = Mutex(State())

  /// Adds a result; used as `ProducerOptions.onAcknowledgement`.
  func add(_ answer: Acknowledged) {
    state.withLock { state in
      if let error = answer.error {
        state.failed += Int64(answer.recordCount)
        state.error = state.error ?? error
        state.firstFailed = min(state.firstFailed ?? answer.ordinal, answer.ordinal)
      } else {
        state.records += Int64(answer.recordCount)
        state.bytes += Int64(answer.byteCount)
      }
    }
  }

  /// Notes that the cluster has lost records that were counted as written.
  func noteLoss() { state.withLock { $0.hasLoss = true } }

  var hasLoss: Bool { state.withLock { $0.hasLoss } }
  /// The number of records written.
  var records: Int64 { state.withLock { $0.records } }
  /// The total size of their requests in bytes.
  var bytes: Int64 { state.withLock { $0.bytes } }
  /// The number of records that failed.
  var failed: Int64 { state.withLock { $0.failed } }
  /// The number of records before the first that failed.
  var firstFailed: Int64? { state.withLock { $0.firstFailed } }
  /// The first error.
  var error: NewswireError? { state.withLock { $0.error } }
}
