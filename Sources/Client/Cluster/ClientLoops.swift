internal import Runtime
internal import Synchronization

/// The event loops shared by all clients of this process: one for every two cores, created on first use and kept until
/// the process exits.
///
/// Sharing limits the number of threads, and one wake-up can serve several clients.
final class ClientLoops: Sendable {
  /// The loops of this process.
  static let shared = ClientLoops(count: EventLoopGroup.usualCount())

  typealias Place = (loop: EventLoop, tasks: LoopTasks)

  private let count: Int
  private let state = Mutex((places: [Place](), clients: 0))

  init(count: Int) { self.count = count }

  /// The loop for the next client, chosen in turn.
  func next() throws(RuntimeError) -> Place {
    try state.withLock { (state) throws(RuntimeError) in
      let number = state.clients % count
      if number == state.places.count {
        let loop = try EventLoop(name: "newswire-cli-\(number)")
        loop.start()
        state.places.append((loop, LoopTasks(loop)))
      }
      state.clients += 1
      return state.places[number]
    }
  }
}
