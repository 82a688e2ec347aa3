/// Runs `work` off the event loops, then `completion` on `loop`. Call it on `loop`, for work that would block it.
public func runOffLoop<Answer: Sendable>(
  _ loop: EventLoop, _ work: @escaping @Sendable () -> Answer, completion: @escaping (Answer) -> Void
) {
  let completion = LoopBound(completion, on: loop)
  Task.detached(priority: .high) {
    let answer = work()
    loop.execute { completion.value(answer) }
  }
}
