internal import Observability

/// The group coordinator's metrics.
struct GroupCoordinatorMetrics: Sendable {
  let requests: Counter
  let refusals: Counter
  let records: Counter
  let reloads: Counter
  let shards: Gauge
  let loadingShards: Gauge
  let groupBytes: Gauge

  init(_ metrics: Metrics) {
    requests = metrics.counter(
      CounterDescription(
        "newswire_group_coordinator_requests_total", "Requests from members and administrators to this node's shards."))
    refusals = metrics.counter(CounterDescription("newswire_group_coordinator_refusals_total", "Requests refused."))
    records = metrics.counter(
      CounterDescription(
        "newswire_group_coordinator_records_total", "Records written to the shards' logs, such as offsets."))
    reloads = metrics.counter(
      CounterDescription("newswire_group_coordinator_reloads_total", "Shards reloaded after a failed write."))
    shards = metrics.gauge(GaugeDescription("newswire_group_coordinator_shards", "Shards owned by this node."))
    loadingShards = metrics.gauge(
      GaugeDescription(
        "newswire_group_coordinator_shards_loading",
        "Those of them that are being loaded, and serve no group meanwhile."))
    groupBytes = metrics.gauge(
      GaugeDescription(
        "newswire_group_coordinator_group_bytes",
        "The estimated memory of their groups, as limits.group-bytes counts it."))
  }
}
