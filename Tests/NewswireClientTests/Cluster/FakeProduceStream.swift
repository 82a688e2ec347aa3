import Messages
import Model
import Runtime
import Synchronization
import Testing
import Transport

/// A fake broker's `ProduceStream`. A refusal is a response; any other failure ends the call.
final class FakeProduceStream: StreamHandler {
  typealias Call = StreamCall<NewswireV1.ProduceRequest, NewswireV1.ProduceResponse>

  private let call: LoopBound<Call>
  private let cluster: FakeCluster
  private let id: Int32
  private var tasks: [Task<Void, any Error>] = []

  init(_ call: Call, of cluster: FakeCluster, at id: Int32) {
    self.call = LoopBound(call, on: call.loop)
    self.cluster = cluster
    self.id = id
    cluster.state.withLock { $0.produceStreams.opened += 1 }
    call.sendHeaders()
  }

  func onMessage(_ request: NewswireV1.ProduceRequest) {
    #expect(request.unordered)
    let task = Task(executorPreference: call.loop) { [call, cluster, id, context = call.value.context] in
      var response = NewswireV1.ProduceResponse()
      do {
        response = try await cluster.produce(request, context, at: id)
      } catch let status as Status {
        guard let refusal = status.refusal else { return call.execute { $0.finish(status) } }
        response.error = cluster.detail(refusal)
      }
      response.correlationID = request.correlationID
      call.execute { [response] in $0.send(response) }
    }
    tasks.append(task)
  }

  func onHalfClose() {
    Task { [call, tasks] in
      for task in tasks { _ = await task.result }
      call.execute { $0.finish() }
    }
  }

  func onWritable() {}

  func onClosed(_ end: CallEnd) {
    for task in tasks { task.cancel() }
    cluster.state.withLock { $0.produceStreams.closed += 1 }
  }
}
