internal import Runtime
internal import Synchronization
internal import Transport

/// A client for a Newswire cluster: creates producers, consumers and group members, and administers the cluster.
///
/// A program needs only one. It connects on first use, discovers the cluster's nodes, follows leader changes, and lives
/// until `close()`. All clients in a process share one thread for every two cores.
///
/// ```swift
/// let client = try NewswireClient(configuration)
/// try await client.admin.createTopic("greetings", partitions: 3)
///
/// let producer = client.producer()
/// try await producer.send(ProducerRecord(topic: "greetings", value: "hello"))
///
/// for try await record in client.consumer().records("greetings", from: .beginning, untilEnd: true) {
///   print(record.text ?? "")
/// }
/// await client.close()
/// ```
public final class NewswireClient: Sendable {
  /// How to reach the cluster.
  public let configuration: ClientConfiguration
  let cluster: Cluster

  /// Creates a client for the cluster named in the configuration. Reads the certificates, but connects only on first
  /// use.
  ///
  /// Transient failures are retried automatically. `onRetry` receives the reason for each retry, for logging or for
  /// showing to a waiting user. It is called on the thread that serves the client's connections, so it must be quick
  /// and must not block.
  public init(_ configuration: ClientConfiguration, onRetry: (@Sendable (NewswireError) -> Void)? = nil) throws {
    self.configuration = configuration
    cluster = try Cluster(configuration, onRetry: onRetry)
  }

  /// Creates a producer. Reuse it: only records from the same producer are batched together.
  public func producer(_ options: ProducerOptions = ProducerOptions()) -> Producer {
    Producer(cluster: cluster, options: options)
  }

  /// Creates a consumer that reads partitions without storing offsets in the cluster.
  public func consumer(_ options: ConsumerOptions = ConsumerOptions()) -> Consumer {
    Consumer(cluster: cluster, options: options)
  }

  /// Creates a member of the consumer group `group`, which shares the topics' partitions with the other members. It
  /// joins the group when its records are first requested.
  public func groupConsumer(
    group: String, topics: [String], _ options: GroupConsumerOptions = GroupConsumerOptions()
  ) -> GroupConsumer {
    GroupConsumer(cluster: cluster, group: group, topics: topics, options: options)
  }

  /// The preferred executor for tasks that do little more than send records and wait for them. It runs them on the
  /// thread that serves the client's connections, which saves a thread switch per record. Other clients in the process
  /// may share that thread, so be quick and do not block.
  ///
  /// ```swift
  /// try await withTaskExecutorPreference(client.executor) {
  ///   for order in orders { try await producer.send(order.record) }
  /// }
  /// ```
  public var executor: any TaskExecutor { cluster.tasks }

  /// Administrative operations on the cluster.
  public var admin: Admin { Admin(cluster: cluster) }

  /// Closes the client and everything created from it, immediately. Close producers and group consumers first, so that
  /// they can send what they have buffered and leave their groups. Otherwise, records fail with `closed`, or with
  /// `outcomeUnknown` if they may have been written.
  public func close() async { await cluster.close() }
}
