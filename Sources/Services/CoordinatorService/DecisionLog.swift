internal import ClusterMetadata
internal import Model
internal import Observability

extension Logger {
  /// Logs a committed change that an operator would want to find later. Those of single partitions are too many.
  func note(_ record: MetadataRecord, before image: MetadataImage) {
    switch record {
    case .clusterCreated(let cluster): notice("new cluster created", ["cluster": "\(cluster.id)"])
    case .brokerRegistered(let broker):
      info("broker registered", ["broker": "\(broker.id)", "epoch": "\(broker.epoch)"])
    case .brokerAvailabilityChanged(let id, let state):
      info("broker changed", ["broker": "\(id)", "state": "\(state)"])
    case .brokerDrainChanged(let id, let isDraining):
      info(isDraining ? "drain begun" : "drain ended", ["broker": "\(id)"])
    case .brokerRemoved(let id): info("broker removed", ["broker": "\(id)"])
    case .groupCoordinatorLivenessChanged(let id, let isLive):
      info("group coordinator changed", ["node": "\(id)", "state": isLive ? "active" : "fenced"])
    case .topicCreated(let id, let name, _): info("topic created", ["topic": "\(name)", "id": "\(id)"])
    case .topicDeleted(let id):
      info("topic deleted", ["topic": "\(image.topic(id)?.name.description ?? "")", "id": "\(id)"])
    default: break
    }
  }
}
