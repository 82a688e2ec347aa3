internal import ClusterMetadata
internal import Model
internal import Observability
internal import Transport

/// Metrics that every node has, whatever its service.
struct NodeMetrics: Sendable {
  let refusedConnections: Counter
  let refusedCalls: Counter

  init(_ environment: NodeEnvironment, serverTLS tls: TLSContext) {
    let (metrics, health, view) = (environment.metrics, environment.health, environment.view)
    metrics.observe(
      GaugeDescription(
        "newswire_certificate_validity_seconds",
        "Remaining validity of the node's certificate or its authority; negative once it has expired."),
      read: { Double(tls.validityLeft?.milliseconds ?? 0) / 1000 })
    metrics.observe(
      GaugeDescription(
        "newswire_client_authority_validity_seconds",
        "Remaining validity of the clients' authority that lasts longest; negative once it has expired."),
      read: { Double(tls.clientAuthorityValidityLeft?.milliseconds ?? 0) / 1000 })
    metrics.addProcessMetrics()
    metrics.observe(
      GaugeDescription("newswire_build_info", "Always 1; the label is the program's version.", labels: ["version"]),
      newswireVersion, read: { 1 })
    metrics.observe(
      GaugeDescription("newswire_ready", "1 if the node is ready to serve, otherwise 0."),
      read: { health.isServing ? 1 : 0 })
    metrics.observe(
      GaugeDescription(
        "newswire_metadata_offset", "End offset of this node's committed metadata. The same on all nodes."),
      read: { Double(view.image.endOffset.rawValue) })
    refusedConnections = metrics.counter(
      CounterDescription(
        "newswire_connections_refused_total", "Connections refused or closed because of an error of the peer."))
    refusedCalls = metrics.counter(
      CounterDescription("newswire_calls_refused_total", "Internal calls refused for lack of the role."))
  }
}
