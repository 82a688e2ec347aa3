internal import DiskIO
internal import Observability

/// The broker's metrics.
struct BrokerMetrics: Sendable {
  let bytesIn: Counter
  let bytesOut: Counter
  let recordsIn: Counter
  let produceRequests: Counter
  let produceRefusals: Counter
  let consumeCalls: Counter
  let fetchRequests: Counter
  let produceTime: Histogram
  let partitionsLed: Gauge
  let replicas: Gauge
  let logErrors: Counter
  let replicatedIn: Counter
  let replicatedOut: Counter
  let malformedDeliveries: Counter
  let scrubbedBytes: Counter
  let replicaVisits: Counter

  init(_ metrics: Metrics) {
    bytesIn = metrics.counter(
      CounterDescription("newswire_broker_appended_bytes_total", "Bytes of record batches appended to logs."))
    bytesOut = metrics.counter(
      CounterDescription("newswire_broker_read_bytes_total", "Bytes of record batches sent to consumers."))
    recordsIn = metrics.counter(
      CounterDescription("newswire_broker_appended_records_total", "Records appended to logs."))
    produceRequests = metrics.counter(CounterDescription("newswire_broker_produce_requests_total", "Produce requests."))
    produceRefusals = metrics.counter(
      CounterDescription("newswire_broker_produce_refusals_total", "Produce requests refused."))
    consumeCalls = metrics.counter(CounterDescription("newswire_broker_consume_calls_total", "Consume calls opened."))
    fetchRequests = metrics.counter(CounterDescription("newswire_broker_fetch_requests_total", "Fetch requests."))
    produceTime = metrics.histogram(
      HistogramDescription("newswire_broker_produce_seconds", "Time from receiving a produce request to answering it."))
    partitionsLed = metrics.gauge(GaugeDescription("newswire_broker_partitions_led", "Partitions led by this broker."))
    replicas = metrics.gauge(GaugeDescription("newswire_broker_replicas", "Replicas on this broker."))
    logErrors = metrics.counter(
      CounterDescription("newswire_broker_log_errors_total", "Log failures reported to callers."))
    replicatedIn = metrics.counter(
      CounterDescription("newswire_broker_replicated_in_bytes_total", "Bytes of record batches received from leaders."))
    replicatedOut = metrics.counter(
      CounterDescription("newswire_broker_replicated_out_bytes_total", "Bytes of record batches sent to followers."))
    scrubbedBytes = metrics.counter(
      CounterDescription("newswire_broker_scrubbed_bytes_total", "Bytes of logs read to check for corruption."))
    replicaVisits = metrics.counter(
      CounterDescription(
        "newswire_broker_replica_visits_total",
        "Periodic visits to replicas; idle replicas are not visited."))
    malformedDeliveries = metrics.counter(
      CounterDescription(
        "newswire_broker_malformed_deliveries_total", "Malformed replication messages received from leaders."))
  }

  /// Adds what is computed from the state of the disks whenever it is read.
  static func observe(_ folders: BrokerFolders, _ health: DiskHealth, in metrics: Metrics) {
    let (opened, leftOutCount) = (folders.all.map(\.id), folders.leftOut.count)
    metrics.observe(
      GaugeDescription(
        "newswire_broker_folders_unusable", "Disk folders that are full, hang, have failed or could not be opened."),
      read: { Double(leftOutCount + opened.count { health.problem(of: $0) != nil }) })
    metrics.observe(
      GaugeDescription("newswire_broker_replicas_damaged", "Replicas that are damaged, and have not been replaced."),
      read: { Double(health.damagedPlaces.count) })
  }

  /// Adds the number of brokers that are out of reach.
  static func observe(_ peers: PeerWatch, in metrics: Metrics) {
    metrics.observe(
      GaugeDescription("newswire_broker_peers_unreachable", "Active brokers that this broker cannot reach."),
      read: { Double(peers.unreachable().count) })
  }
}
