internal import Messages
internal import Model
internal import Partition
internal import Runtime

/// The source of one partition's records: a replica on this broker, or another broker. Belongs to the call's loop.
protocol ConsumeSource: AnyObject {
  /// Requests the next step. Call it only after the previous one has been answered.
  func next(bytesMax: Int, _ completion: @escaping (ReadStep) -> Void)
  /// Stops reading.
  func cancel()
}

/// A replica on this broker, possibly on another loop. It then carries each step there and back, and belongs to the loop
/// that it was last handed to.
final class LocalSource: ConsumeSource, @unchecked Sendable {
  private let reader: LoopBound<PartitionReader>
  private let loop: EventLoop
  /// Where reading begins.
  let start: Offset
  /// Where to stop reading; nil to continue forever.
  let end: Offset?
  // The step that is on its way.
  private var bytesMax = 0
  private var completion: ((ReadStep) -> Void)?
  private var step: ReadStep?

  private init(_ reader: LoopBound<PartitionReader>, start: Offset, end: Offset?, loop: EventLoop) {
    self.reader = reader
    self.start = start
    self.end = end
    self.loop = loop
  }

  /// Opens the replica of `place` for a caller on `loop`. `wake` and `completion` are called there.
  static func open(
    _ place: TopicPartition, at start: ConsumeStart, after history: ReadHistory, previousEnd: Offset?,
    _ readOptions: ReadOptions, unless givenUp: Latch?, lanes: BrokerLanes, loop: EventLoop, wake: @escaping () -> Void,
    completion: @escaping (Result<LocalSource, Refusal>) -> Void
  ) {
    let callbacks = LoopBound((wake, completion), on: loop)
    let waking: @Sendable () -> Void = { callbacks.value.0() }
    lanes.owner(of: place).execute { lane in
      let done: (Result<PartitionReader, Refusal>) -> Void = { result in
        let result = result.map { (LoopBound($0, on: lane.loop), $0.position, $0.end) }
        callbacks.execute { $0.1(result.map { LocalSource($0, start: $1, end: $2, loop: loop) }) }
      }
      do throws(Refusal) {
        PartitionReader.open(
          try lane.partition(place), at: start, after: history, previousEnd: previousEnd, readOptions,
          unless: givenUp, wake: { if loop.isCurrent { waking() } else { loop.execute(waking) } }, completion: done)
      } catch {
        done(.failure(error))
      }
    }
  }

  func next(bytesMax: Int, _ completion: @escaping (ReadStep) -> Void) {
    if let reader = reader.here { return reader.next(bytesMax: bytesMax, completion) }
    self.bytesMax = bytesMax
    self.completion = completion
    reader.loop.execute { self.readThere() }
  }

  private func readThere() {
    reader.value.next(bytesMax: bytesMax) { step in
      self.step = step
      self.loop.execute { self.comeBack() }
    }
  }

  private func comeBack() {
    guard let completion, let step = step.take() else { return }
    self.completion = nil
    completion(step)
  }

  func cancel() { reader.execute { $0.cancel() } }
}
