internal import Messages
internal import Model
internal import Node
internal import Transport

extension BrokerCalls {
  /// `Produce`: one request, one response.
  ///
  /// Inlined into the router's generic code, it would get copies of both arguments.
  @inline(never)
  func produce(_ request: borrowing API.ProduceRequest, _ call: borrowing UnaryCall<API.ProduceResponse>) {
    let lane = lanes.here(call.loop)
    if lane.sharedBatches.add(request, call, self, on: lane) { return }
    // Earlier calls must be appended first.
    lane.sharedBatches.appendAll()
    ProduceOperation.begin(request, for: .call(copy call), self, on: lane)
  }

  /// Answers a `Produce`; `node` is the node that the answer comes from.
  func answer(
    _ call: UnaryCall<API.ProduceResponse>, _ result: Result<API.ProduceResponse, Refusal>, by node: String
  ) {
    call.trailers = trailers(for: node)
    switch result {
    case .success(let response): call.reply(response)
    case .failure(let refusal): call.fail(Status(refusal, node: nodeName))
    }
  }

  func trailers(for node: String) -> Metadata {
    guard node != nodeName else { return trailers }
    var trailers = Metadata()
    trailers.add(CallRouting.nodeKey, node)
    return trailers
  }
}
