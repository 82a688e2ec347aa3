internal import Configuration
internal import Model
internal import NewswireClient
internal import Runtime

/// `newswire brokers drain` and `newswire brokers remove`.
enum BrokerCommands {
  private static let id = CommandArgument("ID", .number(1...Int32.max), help: "the broker's id")
  private static let cancel = CommandFlag("cancel", help: "stop draining: the broker can take new partitions again")
  private static let wait = CommandFlag(
    "wait", help: "wait until the broker is empty; fail if some replicas cannot be moved")
  private static let pause = Duration.milliseconds(500)
  /// How long every remaining replica may be stuck before waiting ends. A broker that is restarting is back by then.
  private static let patience = Duration.seconds(20)
  private static let progressInterval = Duration.seconds(15)

  static let drain = Command(
    "drain", summary: "move a broker's leaderships, then its replicas, to other brokers",
    details: """
      The broker keeps serving but gets no new partitions. Once it is empty, it can be stopped and removed. Replicas \
      stay if no other broker can take them, or if their partition has no leader; the command reports how many. \
      __consumer_offsets does with one replica less if all others have a new place. --cancel ends a drain and all \
      moves away from its broker, also those of `partitions reassign`.
      """,
    arguments: [id], options: [cancel, wait, CommonOptions.dryRun],
    examples: [
      .init("drain broker 3 and wait until it is empty", "newswire brokers drain 3 --wait"),
      .init("check whether it can be emptied", "newswire brokers drain 3 --dry-run"),
      .init("cancel draining", "newswire brokers drain 3 --cancel"),
    ],
    action: inCluster { client, arguments in
      let broker = arguments.value(id)
      let isCancelled = arguments.contains(cancel)
      let isDry = arguments.contains(CommonOptions.dryRun)
      var left = try await client.admin.drainBroker(broker, cancel: isCancelled, validateOnly: isDry)
      let waits = arguments.contains(wait) && !isCancelled && !isDry
      if waits { left = try await untilEmpty(broker, left, client) }
      let state =
        isCancelled
        ? isDry ? "would no longer be drained" : "is no longer being drained"
        : isDry ? "can be drained" : left.replicasLeft == 0 ? "is empty" : "is being drained"
      try arguments.show(
        text:
          "Broker \(broker) \(state): it leads \(left.leadersLeft) partitions and holds \(left.replicasLeft) replicas\n",
        json: [
          "broker": JSON(broker), "leaders_left": JSON(left.leadersLeft), "replicas_left": JSON(left.replicasLeft),
          "replicas_stuck": JSON(left.replicasStuck),
        ])
      guard left.replicasStuck > 0 else { return }
      let stuck = """
        \(left.replicasStuck) of its replicas cannot be moved: no other broker can take them, or their partition has \
        no leader, too few live replicas, or only a damaged one. A drain goes on as soon as that changes.
        Add a broker, or reduce the topics' replicas: newswire topics alter TOPIC --replication-factor N.
        Those of __consumer_offsets, which are counted here, follow by themselves.
        Partitions that are damaged, or whose brokers are down: newswire partitions list --unhealthy.
        """
      if waits { throw CommandError(stuck) }
      StandardStreams.warn(stuck)
    })

  /// Waits until the broker is empty, or until everything left on it has been stuck for `patience`.
  private static func untilEmpty(
    _ broker: Int32, _ first: BrokerDrain, _ client: NewswireClient
  ) async throws -> BrokerDrain {
    var left = first
    let began = monotonicNow()
    var (lastMoving, lastTold) = (began, began)
    while left.replicasLeft > 0 {
      if monotonicNow() - lastTold >= progressInterval {
        lastTold = monotonicNow()
        StandardStreams.warn(
          "After \(Int((lastTold - began).seconds)) s, broker \(broker) holds \(left.replicasLeft) of "
            + "\(first.replicasLeft) replicas; 'newswire partitions list --unhealthy' shows those being copied.")
      }
      if left.replicasLeft > left.replicasStuck { lastMoving = monotonicNow() }
      guard monotonicNow() - lastMoving < patience else { return left }
      try await Task.sleep(for: pause)
      // Asking to drain it again would undo what somebody else has cancelled.
      left = try await client.admin.drainBroker(broker, validateOnly: true)
      guard left.isDraining else {
        throw CommandError("draining broker \(broker) has been cancelled; it holds \(left.replicasLeft) replicas")
      }
    }
    return left
  }

  static let remove = Command(
    "remove", summary: "remove a stopped, empty broker from the cluster",
    details: "If a broker is lost for good, drain it first: its replicas are rebuilt from the others.",
    arguments: [id], options: [CommonOptions.dryRun],
    examples: [.init("remove broker 3, which is empty and stopped", "newswire brokers remove 3")],
    action: inCluster { client, arguments in
      let broker = arguments.value(id)
      let isDry = arguments.contains(CommonOptions.dryRun)
      try await client.admin.removeBroker(broker, validateOnly: isDry)
      try arguments.show(
        text: "Broker \(broker) \(isDry ? "can be removed" : "is removed")\n",
        json: ["broker": JSON(broker), "removed": .bool(!isDry)])
    })
}
