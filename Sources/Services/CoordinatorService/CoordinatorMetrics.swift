internal import ClusterMetadata
internal import Model
internal import Node
internal import Observability

/// Metrics of the cluster, computed from the committed metadata whenever they are read.
enum CoordinatorMetrics {
  static func add(to metrics: Metrics, view: MetadataView) {
    metrics.observe(
      GaugeDescription("newswire_coordinator_topics", "Topics, including internal ones."),
      read: { Double(view.image.topicCount) })
    metrics.observe(
      GaugeDescription("newswire_coordinator_partitions", "Partitions of all topics."),
      read: { Double(view.image.partitionCount) })
    metrics.observe(
      GaugeDescription("newswire_coordinator_partitions_without_leader", "Partitions without a leader."),
      read: { Double(view.image.partitions { $0.leader == nil }.count) })
    metrics.observe(
      GaugeDescription(
        "newswire_coordinator_partitions_under_replicated", "Partitions that have replicas out of sync."),
      read: { Double(view.image.partitions { $0.isr.count < $0.replicationFactor }.count) })
    metrics.observe(
      GaugeDescription("newswire_coordinator_group_coordinators", "Group coordinators that are alive."),
      read: { Double(view.image.groupCoordinators.count(where: \.isLive)) })
    let brokers = GaugeDescription("newswire_coordinator_brokers", "Brokers by state.", labels: ["state"])
    for availability in BrokerAvailability.allCases {
      metrics.observe(
        brokers, availability.label,
        read: { Double(view.image.brokers.count { $0.availability == availability }) })
    }
  }
}

extension BrokerAvailability {
  fileprivate var label: String {
    switch self {
    case .fenced: "fenced"
    case .active: "active"
    case .shuttingDown: "shutting_down"
    }
  }
}
