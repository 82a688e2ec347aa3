internal import Configuration
internal import NewswireClient

/// Describes a failure to the user, followed by a line of advice if there is any.
func explanation(of error: any Error, hasReachedCluster: Bool = false) -> String {
  guard let error = error as? NewswireError, let advice = Advice.text(for: error, hasReachedCluster: hasReachedCluster)
  else { return "\(error)" }
  return "\(error)\n\(advice)"
}

/// Advice on what to do about a failure.
enum Advice {
  static func text(for error: NewswireError, hasReachedCluster: Bool) -> String? {
    switch error.reason {
    case .deadlineExceeded where error.lacksReplicas: return nil
    case .unavailable, .deadlineExceeded:
      if error.message.contains("TLS") {
        return "Check --ca, --cert and --key (NEWSWIRE_CA, …), and that --bootstrap names a node's client port."
      }
      if error.reason == .unavailable, error.metadata["role"] != nil {
        return "Start it, or check the network: 'newswire cluster describe' shows its address."
      }
      if hasReachedCluster {
        return "See 'newswire cluster describe' for nodes that are down, or allow more time with --timeout."
      }
      return "Check --bootstrap (NEWSWIRE_BOOTSTRAP) and that the cluster is running; 'newswire dev' starts one here."
    case .unauthenticated, .permissionDenied:
      return "Use a certificate that allows this (--cert, --key); 'newswire certs show' shows the owner of yours."
    case .unknownTopic:
      return "See 'newswire topics list', or create the topic: newswire topics create NAME."
    case .topicAlreadyExists: return "Use --if-not-exists to accept an existing topic."
    case .unknownGroup: return "See 'newswire groups list'."
    case .groupNotEmpty:
      return "Stop the group's members first; 'newswire groups describe GROUP' lists them. Killed ones count for 45 s."
    case .offsetOutOfRange:
      return "Use --from beginning or --from end, or choose partitions with --partition N."
    case .partitionOutOfRange: return "See 'newswire topics describe TOPIC'."
    case .invalidConfiguration: return "See 'newswire topics describe TOPIC --all-config'."
    default: return nil
    }
  }
}

extension NewswireError {
  /// True if a partition has fewer replicas in sync than its topic requires.
  var lacksReplicas: Bool { metadata["min_in_sync_replicas"] != nil }
}
