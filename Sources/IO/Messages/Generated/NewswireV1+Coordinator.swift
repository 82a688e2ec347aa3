// swift-format-ignore-file
// Generated from newswire/v1/coordinator.proto by Protos/generate.sh. Change that, not this.

public import Bytes
package import CMessages

extension NewswireV1 {
  /// Where a value was set.
  public struct ConfigSource: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// Never used in a response.
    public static let unspecified = Self(rawValue: 0)
    /// Not set: the built-in default.
    public static let `default` = Self(rawValue: 1)
    /// For this topic.
    public static let topic = Self(rawValue: 2)
    /// For the whole cluster. Not used yet.
    public static let cluster = Self(rawValue: 3)
  }

  /// Which replicas can be elected leader.
  public struct ElectionKind: RawRepresentable, Hashable, Sendable {
    /// The number on the wire; one that is not listed here comes from a newer program.
    public var rawValue: Int32
    /// The value with this number.
    public init(rawValue: Int32) { self.rawValue = rawValue }
    /// The same as ELECTION_KIND_PREFERRED.
    public static let unspecified = Self(rawValue: 0)
    /// The partition's first replica, if it is in sync.
    public static let preferred = Self(rawValue: 1)
    /// Any live replica, for partitions that would otherwise have no leader. **Acknowledged records can be lost**: the
    /// replica with the greatest last leader epoch and log end is elected, and records that only others had are lost. The
    /// partitions must be named. Refused with BROKER_NOT_AVAILABLE while a live broker with a replica does not answer.
    public static let unclean = Self(rawValue: 2)
  }

  /// Asks to create topics.
  public struct CreateTopicsRequest: Message {
    /// The topics; at most 1,000.
    public var topics: [NewswireV1.NewTopic] = []
    /// Only validate; change nothing.
    public var validateOnly: Bool = false
    /// Makes the call safe to retry; see the service.
    public var requestID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.NewTopic] = [],
      validateOnly: Bool = false,
      requestID: String = ""
    ) {
      self.topics = topics
      self.validateOnly = validateOnly
      self.requestID = requestID
    }
  }

  /// A topic to create.
  public struct NewTopic: Message {
    /// Its name: 1 to 249 of the characters a-z, A-Z, 0-9, '.', '_', '-'; not "." or "..", nor beginning with "__".
    public var name: String = ""
    /// The number of partitions, at most 10,000. 0: the cluster's default (1).
    public var partitions: Int32 = 0
    /// The number of replicas of each partition, at most 7. 0: the cluster's default, which is 3, or the number of brokers
    /// if there are fewer.
    public var replicationFactor: Int32 = 0
    /// The brokers of each partition, to choose them explicitly; `partitions` and `replication_factor` must then be 0 or
    /// match. Empty: spread over brokers and racks.
    public var assignments: [NewswireV1.ReplicaAssignment] = []
    /// Configuration that differs from the defaults, such as "retention.ms" with "3600000". `DescribeConfigs` lists the
    /// keys.
    public var configs: [String: String] = [:]

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      name: String = "",
      partitions: Int32 = 0,
      replicationFactor: Int32 = 0,
      assignments: [NewswireV1.ReplicaAssignment] = [],
      configs: [String: String] = [:]
    ) {
      self.name = name
      self.partitions = partitions
      self.replicationFactor = replicationFactor
      self.assignments = assignments
      self.configs = configs
    }
  }

  /// The brokers of one partition.
  public struct ReplicaAssignment: Message {
    /// The partition's number.
    public var partition: Int32 = 0
    /// The broker ids of its replicas, the preferred leader first, without duplicates.
    public var replicas: [Int32] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partition: Int32 = 0,
      replicas: [Int32] = []
    ) {
      self.partition = partition
      self.replicas = replicas
    }
  }

  /// The results.
  public struct CreateTopicsResponse: Message {
    /// One for each item of the request, in the same order.
    public var topics: [NewswireV1.CreatedTopic] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.CreatedTopic] = []
    ) {
      self.topics = topics
    }
  }

  /// A topic that was created, or why it was not.
  public struct CreatedTopic: Message {
    /// Its name.
    public var topic: String = ""
    /// Its id, 16 bytes; empty with `validate_only`.
    public var topicID: [UInt8] = []
    /// The number of partitions.
    public var partitions: Int32 = 0
    /// The number of replicas of each partition.
    public var replicationFactor: Int32 = 0
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partitions: Int32 = 0,
      replicationFactor: Int32 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partitions = partitions
      self.replicationFactor = replicationFactor
      self.error = error
    }
  }

  /// Asks to delete topics.
  public struct DeleteTopicsRequest: Message {
    /// The topics; at most 1,000.
    public var topics: [NewswireV1.TopicReference] = []
    /// Only validate; change nothing.
    public var validateOnly: Bool = false
    /// Makes the call safe to retry; see the service.
    public var requestID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicReference] = [],
      validateOnly: Bool = false,
      requestID: String = ""
    ) {
      self.topics = topics
      self.validateOnly = validateOnly
      self.requestID = requestID
    }
  }

  /// The results.
  public struct DeleteTopicsResponse: Message {
    /// One for each item of the request, in the same order.
    public var topics: [NewswireV1.DeletedTopic] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.DeletedTopic] = []
    ) {
      self.topics = topics
    }
  }

  /// A topic that was deleted, or why it was not.
  public struct DeletedTopic: Message {
    /// Its name.
    public var topic: String = ""
    /// Its id, 16 bytes.
    public var topicID: [UInt8] = []
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.error = error
    }
  }

  /// Asks to change topics.
  public struct AlterTopicsRequest: Message {
    /// The changes, at most one per topic and 1,000 in total.
    public var topics: [NewswireV1.TopicAlteration] = []
    /// Only validate; change nothing.
    public var validateOnly: Bool = false
    /// Makes the call safe to retry; see the service.
    public var requestID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicAlteration] = [],
      validateOnly: Bool = false,
      requestID: String = ""
    ) {
      self.topics = topics
      self.validateOnly = validateOnly
      self.requestID = requestID
    }
  }

  /// The changes to one topic. Either all of them are made, or none.
  public struct TopicAlteration: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// Configuration to set. Other keys keep their values.
    public var setConfigs: [String: String] = [:]
    /// Keys to reset to their defaults.
    public var resetConfigs: [String] = []
    /// The new total number of partitions; 0: unchanged.
    public var partitions: Int32 = 0
    /// The brokers of each new partition, to choose them explicitly.
    public var assignments: [NewswireV1.ReplicaAssignment] = []
    /// The new number of replicas of each partition; 0: unchanged. Replicas are added or removed as by
    /// `ReassignPartitions`.
    public var replicationFactor: Int32 = 0

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      setConfigs: [String: String] = [:],
      resetConfigs: [String] = [],
      partitions: Int32 = 0,
      assignments: [NewswireV1.ReplicaAssignment] = [],
      replicationFactor: Int32 = 0
    ) {
      self.topic = topic
      self.topicID = topicID
      self.setConfigs = setConfigs
      self.resetConfigs = resetConfigs
      self.partitions = partitions
      self.assignments = assignments
      self.replicationFactor = replicationFactor
    }
  }

  /// The results.
  public struct AlterTopicsResponse: Message {
    /// One for each item of the request, in the same order.
    public var topics: [NewswireV1.AlteredTopic] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.AlteredTopic] = []
    ) {
      self.topics = topics
    }
  }

  /// A topic that was changed, or why it was not.
  public struct AlteredTopic: Message {
    /// Its name.
    public var topic: String = ""
    /// Its id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The number of partitions it has now.
    public var partitions: Int32 = 0
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partitions: Int32 = 0,
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partitions = partitions
      self.error = error
    }
  }

  /// Asks for the configuration.
  public struct DescribeConfigsRequest: Message {
    /// The topics, at most 1,000; empty means the defaults of new topics.
    public var topics: [NewswireV1.TopicReference] = []
    /// Return only these keys, which must exist; empty means all.
    public var keys: [String] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicReference] = [],
      keys: [String] = []
    ) {
      self.topics = topics
      self.keys = keys
    }
  }

  /// The configuration.
  public struct DescribeConfigsResponse: Message {
    /// One for each topic of the request, in the same order, or a single one without a name for the defaults.
    public var topics: [NewswireV1.TopicConfigs] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topics: [NewswireV1.TopicConfigs] = []
    ) {
      self.topics = topics
    }
  }

  /// One topic's configuration.
  public struct TopicConfigs: Message {
    /// The topic's name; empty for the defaults of new topics.
    public var topic: String = ""
    /// The topic's id, 16 bytes; empty for the defaults of new topics.
    public var topicID: [UInt8] = []
    /// The keys, sorted by name.
    public var configs: [NewswireV1.ConfigEntry] = []
    /// Set if the topic could not be described.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      configs: [NewswireV1.ConfigEntry] = [],
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.configs = configs
      self.error = error
    }
  }

  /// A configuration key.
  public struct ConfigEntry: Message {
    /// Its name, such as "retention.ms".
    public var name: String = ""
    /// Its current value.
    public var value: String = ""
    /// Its default.
    public var defaultValue: String = ""
    /// Where the current value was set.
    public var source: NewswireV1.ConfigSource = .init(rawValue: 0)
    /// The values that it takes, for people, such as "1024 to 104857600 bytes".
    public var type: String = ""
    /// What it means, its unit, and when to change it.
    public var meaning: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      name: String = "",
      value: String = "",
      defaultValue: String = "",
      source: NewswireV1.ConfigSource = .init(rawValue: 0),
      type: String = "",
      meaning: String = ""
    ) {
      self.name = name
      self.value = value
      self.defaultValue = defaultValue
      self.source = source
      self.type = type
      self.meaning = meaning
    }
  }

  /// Asks to elect leaders.
  public struct ElectLeadersRequest: Message {
    /// The partitions, at most 10,000; empty means all that are not led by their preferred leader.
    public var partitions: [NewswireV1.PartitionReference] = []
    /// Which replicas can be elected.
    public var kind: NewswireV1.ElectionKind = .init(rawValue: 0)
    /// Only validate; change nothing.
    public var validateOnly: Bool = false
    /// Not needed: a second election changes nothing. Its answer does not tell what an unclean first one has lost.
    public var requestID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.PartitionReference] = [],
      kind: NewswireV1.ElectionKind = .init(rawValue: 0),
      validateOnly: Bool = false,
      requestID: String = ""
    ) {
      self.partitions = partitions
      self.kind = kind
      self.validateOnly = validateOnly
      self.requestID = requestID
    }
  }

  /// The results.
  public struct ElectLeadersResponse: Message {
    /// One for each partition of the request, in the same order. If it named none: the first 10,000 partitions that
    /// changed, and then the first 1,000 that could not.
    public var partitions: [NewswireV1.ElectedLeader] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.ElectedLeader] = []
    ) {
      self.partitions = partitions
    }
  }

  /// The leader of a partition after the election.
  public struct ElectedLeader: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition's number.
    public var partition: Int32 = 0
    /// The broker id of the leader.
    public var leaderID: Int32 = 0
    /// The partition's leader epoch.
    public var leaderEpoch: Int32 = 0
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil
    /// The end of the leader's log. Records that were acknowledged beyond it are lost.
    ///
    /// Nil if it is not there.
    public var logEndOffset: Int64? = nil
    /// After an unclean election: the brokers that may have acknowledged records that the leader does not have.
    public var passedOver: [Int32] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      leaderID: Int32 = 0,
      leaderEpoch: Int32 = 0,
      error: NewswireV1.ErrorDetail? = nil,
      logEndOffset: Int64? = nil,
      passedOver: [Int32] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.leaderID = leaderID
      self.leaderEpoch = leaderEpoch
      self.error = error
      self.logEndOffset = logEndOffset
      self.passedOver = passedOver
    }
  }

  /// Asks to move partitions.
  public struct ReassignPartitionsRequest: Message {
    /// The moves; at most 10,000.
    public var partitions: [NewswireV1.PartitionReassignment] = []
    /// Only validate; change nothing.
    public var validateOnly: Bool = false
    /// Not used: a repeated call sets the same targets again, even if another call has changed them since.
    public var requestID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.PartitionReassignment] = [],
      validateOnly: Bool = false,
      requestID: String = ""
    ) {
      self.partitions = partitions
      self.validateOnly = validateOnly
      self.requestID = requestID
    }
  }

  /// The new replicas of one partition.
  public struct PartitionReassignment: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes; can be given instead of the name.
    public var topicID: [UInt8] = []
    /// The partition's number.
    public var partition: Int32 = 0
    /// The broker ids of the new replicas, the preferred leader first. Empty: cancel the current move and keep the
    /// previous replicas.
    public var replicas: [Int32] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      replicas: [Int32] = []
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.replicas = replicas
    }
  }

  /// The results.
  public struct ReassignPartitionsResponse: Message {
    /// One for each item of the request, in the same order.
    public var partitions: [NewswireV1.ReassignedPartition] = []

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      partitions: [NewswireV1.ReassignedPartition] = []
    ) {
      self.partitions = partitions
    }
  }

  /// A partition whose move has started, or why it has not.
  public struct ReassignedPartition: Message {
    /// The topic's name.
    public var topic: String = ""
    /// The topic's id, 16 bytes.
    public var topicID: [UInt8] = []
    /// The partition's number.
    public var partition: Int32 = 0
    /// The broker ids of its current replicas.
    public var replicas: [Int32] = []
    /// The broker ids of its future replicas; empty if it is not being moved.
    public var targetReplicas: [Int32] = []
    /// Set if it was refused.
    public var error: NewswireV1.ErrorDetail? = nil

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      topic: String = "",
      topicID: [UInt8] = [],
      partition: Int32 = 0,
      replicas: [Int32] = [],
      targetReplicas: [Int32] = [],
      error: NewswireV1.ErrorDetail? = nil
    ) {
      self.topic = topic
      self.topicID = topicID
      self.partition = partition
      self.replicas = replicas
      self.targetReplicas = targetReplicas
      self.error = error
    }
  }

  /// Asks to drain a broker.
  public struct DrainBrokerRequest: Message {
    /// The broker.
    public var brokerID: Int32 = 0
    /// Stop draining instead: the broker can take partitions again. What has been moved is not moved back.
    public var cancel: Bool = false
    /// Only validate; change nothing. The response says how much there is to move.
    public var validateOnly: Bool = false
    /// Not used: a repeated call changes nothing, unless another call has undone the first one.
    public var requestID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      cancel: Bool = false,
      validateOnly: Bool = false,
      requestID: String = ""
    ) {
      self.brokerID = brokerID
      self.cancel = cancel
      self.validateOnly = validateOnly
      self.requestID = requestID
    }
  }

  /// The progress.
  public struct DrainBrokerResponse: Message {
    /// The number of partitions that the broker still leads.
    public var leadersLeft: Int32 = 0
    /// The number of replicas that it still has. At 0, the broker can be stopped and removed.
    public var replicasLeft: Int32 = 0
    /// The number of replicas that cannot be moved at the moment: no other broker can take them, or their partition has no
    /// leader, too few live replicas, or only a damaged one. Also set with `validate_only`.
    public var replicasStuck: Int32 = 0
    /// Whether the broker is being drained now. `validate_only` follows a drain without undoing its cancellation.
    public var draining: Bool = false

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      leadersLeft: Int32 = 0,
      replicasLeft: Int32 = 0,
      replicasStuck: Int32 = 0,
      draining: Bool = false
    ) {
      self.leadersLeft = leadersLeft
      self.replicasLeft = replicasLeft
      self.replicasStuck = replicasStuck
      self.draining = draining
    }
  }

  /// Asks to remove a broker.
  public struct RemoveBrokerRequest: Message {
    /// The broker.
    public var brokerID: Int32 = 0
    /// Only validate; change nothing.
    public var validateOnly: Bool = false
    /// Makes the call safe to retry; see the service.
    public var requestID: String = ""

    /// The message with every field at its default.
    public init() {}

    /// The message with these fields; what is left out has its default.
    public init(
      brokerID: Int32 = 0,
      validateOnly: Bool = false,
      requestID: String = ""
    ) {
      self.brokerID = brokerID
      self.validateOnly = validateOnly
      self.requestID = requestID
    }
  }

  /// The broker has been removed.
  public struct RemoveBrokerResponse: Message {
    /// The message with every field at its default.
    public init() {}
  }

  /// Changes the cluster. A cluster has one coordinator so far.
  ///
  /// Every change can have a `request_id`: any text of up to 64 bytes, preferably a new UUID. The cluster remembers the
  /// last 4,096 topic changes and removals of brokers with an id, and which topics each of them created, deleted or altered:
  /// fewer, if those are more than 32,768 in all.
  /// If a call is repeated with the same id, these topics get the same result as before, and only those that were refused
  /// are tried again. So a client that lost the response can simply retry. Without an id, each call is a separate change.
  /// A topic that has been deleted in between is created again. Elections, moves and draining ignore the id.
  ///
  /// With `validate_only`, everything is validated and answered as in a real call, but nothing is changed.
  ///
  /// A call about topics or partitions succeeds as a whole, and each item that was refused has `error`, even if it is the
  /// only one. The call returns when the change is durable and the active nodes know of it. It waits at most five seconds
  /// for slow nodes.
  ///
  /// Errors of every call: COORDINATOR_NOT_AVAILABLE (no coordinator is active), PERMISSION_DENIED, INVALID_REQUEST,
  /// RESOURCE_EXHAUSTED (too many requests are waiting for the metadata log).
  public enum Coordinator {
    /// The service's full name.
    public static let serviceName = "newswire.v1.Coordinator"
    /// Creates topics. They can be written to when the call returns.
    ///
    /// Errors: TOPIC_ALREADY_EXISTS, INVALID_TOPIC_NAME, INVALID_PARTITION_COUNT, INVALID_REPLICATION_FACTOR (greater than
    /// the number of brokers that are not being drained), INVALID_CONFIGURATION, BROKER_NOT_AVAILABLE (no broker can take
    /// the partitions, or an assignment names one that is being drained), UNKNOWN_BROKER (named in an assignment),
    /// RESOURCE_EXHAUSTED (the cluster would have more than 200,000 partitions).
    public static let createTopics = Method<NewswireV1.CreateTopicsRequest, NewswireV1.CreateTopicsResponse>(
      path: "/newswire.v1.Coordinator/CreateTopics", kind: .unary)
    /// Deletes topics with all their records. This cannot be undone.
    ///
    /// Errors: UNKNOWN_TOPIC, PERMISSION_DENIED (an internal topic).
    public static let deleteTopics = Method<NewswireV1.DeleteTopicsRequest, NewswireV1.DeleteTopicsResponse>(
      path: "/newswire.v1.Coordinator/DeleteTopics", kind: .unary)
    /// Changes the configuration of topics, or adds partitions. Partitions are never removed. Adding partitions can change
    /// the partition that a key goes to.
    ///
    /// Errors: UNKNOWN_TOPIC, PERMISSION_DENIED (an internal topic), INVALID_CONFIGURATION, INVALID_PARTITION_COUNT (fewer
    /// than now), for new partitions those of CreateTopics, and for a replication factor those of ReassignPartitions.
    public static let alterTopics = Method<NewswireV1.AlterTopicsRequest, NewswireV1.AlterTopicsResponse>(
      path: "/newswire.v1.Coordinator/AlterTopics", kind: .unary)
    /// Returns the configuration: each key's value, default, source and meaning.
    ///
    /// Errors: UNKNOWN_TOPIC, INVALID_CONFIGURATION (no such key; the whole call is refused).
    public static let describeConfigs = Method<NewswireV1.DescribeConfigsRequest, NewswireV1.DescribeConfigsResponse>(
      path: "/newswire.v1.Coordinator/DescribeConfigs", kind: .unary)
    /// Elects new leaders: the preferred ones or, for partitions that have lost all eligible replicas, any live replica.
    ///
    /// Errors: UNKNOWN_TOPIC, PARTITION_OUT_OF_RANGE, LEADER_NOT_AVAILABLE (no replica can lead).
    public static let electLeaders = Method<NewswireV1.ElectLeadersRequest, NewswireV1.ElectLeadersResponse>(
      path: "/newswire.v1.Coordinator/ElectLeaders", kind: .unary)
    /// Moves partitions to other brokers: new replicas are added and catch up; once they are in sync, the old ones are
    /// removed. The call returns when the move has been decided. Only a limited number of partitions move at a time; the
    /// others wait. `Metadata.DescribeTopics` shows the progress: a move is complete when `target_replicas` is empty.
    ///
    /// Errors: UNKNOWN_TOPIC, PARTITION_OUT_OF_RANGE, INVALID_REPLICATION_FACTOR, UNKNOWN_BROKER, BROKER_NOT_AVAILABLE (a
    /// broker to be added is not active, or is being drained), NOT_ENOUGH_REPLICAS (a replica to be removed has records
    /// that no other replica has).
    /// With `balance.enabled` (the default), the coordinator moves replicas again that are spread very unevenly.
    public static let reassignPartitions = Method<NewswireV1.ReassignPartitionsRequest, NewswireV1.ReassignPartitionsResponse>(
      path: "/newswire.v1.Coordinator/ReassignPartitions", kind: .unary)
    /// Moves everything off a broker: first its leaderships, then its replicas. The broker continues to serve meanwhile.
    /// Repeat the call to see the progress.
    ///
    /// Leaderships move if another in-sync replica can lead. Replicas move if another broker can take them; otherwise they
    /// stay until one can. `__consumer_offsets` does with one replica less instead, if all other replicas have a new
    /// place, or if the broker is down and too few are left for commits.
    ///
    /// Errors: UNKNOWN_BROKER.
    public static let drainBroker = Method<NewswireV1.DrainBrokerRequest, NewswireV1.DrainBrokerResponse>(
      path: "/newswire.v1.Coordinator/DrainBroker", kind: .unary)
    /// Removes a broker that has been drained or is permanently lost. Its id can be reused.
    ///
    /// Errors: UNKNOWN_BROKER, BROKER_IN_USE (it is still active or still has replicas).
    public static let removeBroker = Method<NewswireV1.RemoveBrokerRequest, NewswireV1.RemoveBrokerResponse>(
      path: "/newswire.v1.Coordinator/RemoveBroker", kind: .unary)
    /// All of its methods.
    public static let methods: [(path: String, kind: CallKind)] = [
      ("/newswire.v1.Coordinator/CreateTopics", .unary),
      ("/newswire.v1.Coordinator/DeleteTopics", .unary),
      ("/newswire.v1.Coordinator/AlterTopics", .unary),
      ("/newswire.v1.Coordinator/DescribeConfigs", .unary),
      ("/newswire.v1.Coordinator/ElectLeaders", .unary),
      ("/newswire.v1.Coordinator/ReassignPartitions", .unary),
      ("/newswire.v1.Coordinator/DrainBroker", .unary),
      ("/newswire.v1.Coordinator/RemoveBroker", .unary),
    ]
  }
}

extension NewswireV1.CreateTopicsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.CreateTopicsRequest"
  package typealias Wire = Newswire__V1__CreateTopicsRequest
  package static let schema = MessageSchema(of: Newswire__V1__CreateTopicsRequest.self, newswire__v1__create_topics_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__CreateTopicsRequest>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.validateOnly = wire.pointee.validate_only != 0
    CValue.assign(&self.requestID, wire.pointee.request_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__CreateTopicsRequest>, in arena: Arena) {
    newswire__v1__create_topics_request__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
    wire.pointee.request_id = arena.string(self.requestID)
  }
}

extension NewswireV1.NewTopic: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.NewTopic"
  package typealias Wire = Newswire__V1__NewTopic
  package static let schema = MessageSchema(of: Newswire__V1__NewTopic.self, newswire__v1__new_topic__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__NewTopic>) {
    CValue.assign(&self.name, wire.pointee.name)
    self.partitions = wire.pointee.partitions
    self.replicationFactor = wire.pointee.replication_factor
    CValue.assign(&self.assignments, wire.pointee.assignments, wire.pointee.n_assignments)
    self.configs = CValue.dictionary(wire.pointee.configs, wire.pointee.n_configs) {
      (CValue.string($0.pointee.key), CValue.string($0.pointee.value))
    }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__NewTopic>, in arena: Arena) {
    newswire__v1__new_topic__init(wire)
    wire.pointee.name = arena.string(self.name)
    wire.pointee.partitions = self.partitions
    wire.pointee.replication_factor = self.replicationFactor
    (wire.pointee.n_assignments, wire.pointee.assignments) = arena.messages(self.assignments)
    (wire.pointee.n_configs, wire.pointee.configs) = arena.dictionary(self.configs, newswire__v1__new_topic__configs_entry__init) {
      entry, key, value in
      entry.pointee.key = arena.string(key)
      entry.pointee.value = arena.string(value)
    }
  }
}

extension NewswireV1.ReplicaAssignment: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ReplicaAssignment"
  package typealias Wire = Newswire__V1__ReplicaAssignment
  package static let schema = MessageSchema(of: Newswire__V1__ReplicaAssignment.self, newswire__v1__replica_assignment__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ReplicaAssignment>) {
    self.partition = wire.pointee.partition
    self.replicas = CValue.numbers(wire.pointee.replicas, wire.pointee.n_replicas)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ReplicaAssignment>, in arena: Arena) {
    newswire__v1__replica_assignment__init(wire)
    wire.pointee.partition = self.partition
    (wire.pointee.n_replicas, wire.pointee.replicas) = arena.numbers(self.replicas)
  }
}

extension NewswireV1.CreateTopicsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.CreateTopicsResponse"
  package typealias Wire = Newswire__V1__CreateTopicsResponse
  package static let schema = MessageSchema(of: Newswire__V1__CreateTopicsResponse.self, newswire__v1__create_topics_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__CreateTopicsResponse>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__CreateTopicsResponse>, in arena: Arena) {
    newswire__v1__create_topics_response__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
  }
}

extension NewswireV1.CreatedTopic: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.CreatedTopic"
  package typealias Wire = Newswire__V1__CreatedTopic
  package static let schema = MessageSchema(of: Newswire__V1__CreatedTopic.self, newswire__v1__created_topic__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__CreatedTopic>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partitions = wire.pointee.partitions
    self.replicationFactor = wire.pointee.replication_factor
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__CreatedTopic>, in arena: Arena) {
    newswire__v1__created_topic__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partitions = self.partitions
    wire.pointee.replication_factor = self.replicationFactor
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.DeleteTopicsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteTopicsRequest"
  package typealias Wire = Newswire__V1__DeleteTopicsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DeleteTopicsRequest.self, newswire__v1__delete_topics_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteTopicsRequest>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.validateOnly = wire.pointee.validate_only != 0
    CValue.assign(&self.requestID, wire.pointee.request_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteTopicsRequest>, in arena: Arena) {
    newswire__v1__delete_topics_request__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
    wire.pointee.request_id = arena.string(self.requestID)
  }
}

extension NewswireV1.DeleteTopicsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeleteTopicsResponse"
  package typealias Wire = Newswire__V1__DeleteTopicsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DeleteTopicsResponse.self, newswire__v1__delete_topics_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeleteTopicsResponse>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeleteTopicsResponse>, in arena: Arena) {
    newswire__v1__delete_topics_response__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
  }
}

extension NewswireV1.DeletedTopic: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DeletedTopic"
  package typealias Wire = Newswire__V1__DeletedTopic
  package static let schema = MessageSchema(of: Newswire__V1__DeletedTopic.self, newswire__v1__deleted_topic__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DeletedTopic>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DeletedTopic>, in arena: Arena) {
    newswire__v1__deleted_topic__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.AlterTopicsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.AlterTopicsRequest"
  package typealias Wire = Newswire__V1__AlterTopicsRequest
  package static let schema = MessageSchema(of: Newswire__V1__AlterTopicsRequest.self, newswire__v1__alter_topics_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__AlterTopicsRequest>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.validateOnly = wire.pointee.validate_only != 0
    CValue.assign(&self.requestID, wire.pointee.request_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__AlterTopicsRequest>, in arena: Arena) {
    newswire__v1__alter_topics_request__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
    wire.pointee.request_id = arena.string(self.requestID)
  }
}

extension NewswireV1.TopicAlteration: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.TopicAlteration"
  package typealias Wire = Newswire__V1__TopicAlteration
  package static let schema = MessageSchema(of: Newswire__V1__TopicAlteration.self, newswire__v1__topic_alteration__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__TopicAlteration>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.setConfigs = CValue.dictionary(wire.pointee.set_configs, wire.pointee.n_set_configs) {
      (CValue.string($0.pointee.key), CValue.string($0.pointee.value))
    }
    self.resetConfigs = CValue.array(wire.pointee.reset_configs, wire.pointee.n_reset_configs) { CValue.string($0) }
    self.partitions = wire.pointee.partitions
    CValue.assign(&self.assignments, wire.pointee.assignments, wire.pointee.n_assignments)
    self.replicationFactor = wire.pointee.replication_factor
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__TopicAlteration>, in arena: Arena) {
    newswire__v1__topic_alteration__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    (wire.pointee.n_set_configs, wire.pointee.set_configs) = arena.dictionary(self.setConfigs, newswire__v1__topic_alteration__set_configs_entry__init) {
      entry, key, value in
      entry.pointee.key = arena.string(key)
      entry.pointee.value = arena.string(value)
    }
    (wire.pointee.n_reset_configs, wire.pointee.reset_configs) = arena.array(self.resetConfigs) { arena.string($0) }
    wire.pointee.partitions = self.partitions
    (wire.pointee.n_assignments, wire.pointee.assignments) = arena.messages(self.assignments)
    wire.pointee.replication_factor = self.replicationFactor
  }
}

extension NewswireV1.AlterTopicsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.AlterTopicsResponse"
  package typealias Wire = Newswire__V1__AlterTopicsResponse
  package static let schema = MessageSchema(of: Newswire__V1__AlterTopicsResponse.self, newswire__v1__alter_topics_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__AlterTopicsResponse>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__AlterTopicsResponse>, in arena: Arena) {
    newswire__v1__alter_topics_response__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
  }
}

extension NewswireV1.AlteredTopic: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.AlteredTopic"
  package typealias Wire = Newswire__V1__AlteredTopic
  package static let schema = MessageSchema(of: Newswire__V1__AlteredTopic.self, newswire__v1__altered_topic__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__AlteredTopic>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partitions = wire.pointee.partitions
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__AlteredTopic>, in arena: Arena) {
    newswire__v1__altered_topic__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partitions = self.partitions
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.DescribeConfigsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeConfigsRequest"
  package typealias Wire = Newswire__V1__DescribeConfigsRequest
  package static let schema = MessageSchema(of: Newswire__V1__DescribeConfigsRequest.self, newswire__v1__describe_configs_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeConfigsRequest>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
    self.keys = CValue.array(wire.pointee.keys, wire.pointee.n_keys) { CValue.string($0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeConfigsRequest>, in arena: Arena) {
    newswire__v1__describe_configs_request__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
    (wire.pointee.n_keys, wire.pointee.keys) = arena.array(self.keys) { arena.string($0) }
  }
}

extension NewswireV1.DescribeConfigsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DescribeConfigsResponse"
  package typealias Wire = Newswire__V1__DescribeConfigsResponse
  package static let schema = MessageSchema(of: Newswire__V1__DescribeConfigsResponse.self, newswire__v1__describe_configs_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DescribeConfigsResponse>) {
    CValue.assign(&self.topics, wire.pointee.topics, wire.pointee.n_topics)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DescribeConfigsResponse>, in arena: Arena) {
    newswire__v1__describe_configs_response__init(wire)
    (wire.pointee.n_topics, wire.pointee.topics) = arena.messages(self.topics)
  }
}

extension NewswireV1.TopicConfigs: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.TopicConfigs"
  package typealias Wire = Newswire__V1__TopicConfigs
  package static let schema = MessageSchema(of: Newswire__V1__TopicConfigs.self, newswire__v1__topic_configs__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__TopicConfigs>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    CValue.assign(&self.configs, wire.pointee.configs, wire.pointee.n_configs)
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__TopicConfigs>, in arena: Arena) {
    newswire__v1__topic_configs__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    (wire.pointee.n_configs, wire.pointee.configs) = arena.messages(self.configs)
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.ConfigEntry: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ConfigEntry"
  package typealias Wire = Newswire__V1__ConfigEntry
  package static let schema = MessageSchema(of: Newswire__V1__ConfigEntry.self, newswire__v1__config_entry__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ConfigEntry>) {
    CValue.assign(&self.name, wire.pointee.name)
    CValue.assign(&self.value, wire.pointee.value)
    CValue.assign(&self.defaultValue, wire.pointee.default_value)
    self.source = .init(rawValue: Int32(bitPattern: wire.pointee.source.rawValue))
    CValue.assign(&self.type, wire.pointee.type)
    CValue.assign(&self.meaning, wire.pointee.meaning)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ConfigEntry>, in arena: Arena) {
    newswire__v1__config_entry__init(wire)
    wire.pointee.name = arena.string(self.name)
    wire.pointee.value = arena.string(self.value)
    wire.pointee.default_value = arena.string(self.defaultValue)
    wire.pointee.source = .init(UInt32(bitPattern: self.source.rawValue))
    wire.pointee.type = arena.string(self.type)
    wire.pointee.meaning = arena.string(self.meaning)
  }
}

extension NewswireV1.ElectLeadersRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ElectLeadersRequest"
  package typealias Wire = Newswire__V1__ElectLeadersRequest
  package static let schema = MessageSchema(of: Newswire__V1__ElectLeadersRequest.self, newswire__v1__elect_leaders_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ElectLeadersRequest>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
    self.kind = .init(rawValue: Int32(bitPattern: wire.pointee.kind.rawValue))
    self.validateOnly = wire.pointee.validate_only != 0
    CValue.assign(&self.requestID, wire.pointee.request_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ElectLeadersRequest>, in arena: Arena) {
    newswire__v1__elect_leaders_request__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
    wire.pointee.kind = .init(UInt32(bitPattern: self.kind.rawValue))
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
    wire.pointee.request_id = arena.string(self.requestID)
  }
}

extension NewswireV1.ElectLeadersResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ElectLeadersResponse"
  package typealias Wire = Newswire__V1__ElectLeadersResponse
  package static let schema = MessageSchema(of: Newswire__V1__ElectLeadersResponse.self, newswire__v1__elect_leaders_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ElectLeadersResponse>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ElectLeadersResponse>, in arena: Arena) {
    newswire__v1__elect_leaders_response__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }
}

extension NewswireV1.ElectedLeader: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ElectedLeader"
  package typealias Wire = Newswire__V1__ElectedLeader
  package static let schema = MessageSchema(of: Newswire__V1__ElectedLeader.self, newswire__v1__elected_leader__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ElectedLeader>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.leaderID = wire.pointee.leader_id
    self.leaderEpoch = wire.pointee.leader_epoch
    self.error = wire.pointee.error.map { .init(wire: $0) }
    self.logEndOffset = wire.pointee.log_end_offset_presence_case.rawValue == 7 ? .some(wire.pointee.log_end_offset) : nil
    self.passedOver = CValue.numbers(wire.pointee.passed_over, wire.pointee.n_passed_over)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ElectedLeader>, in arena: Arena) {
    newswire__v1__elected_leader__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    wire.pointee.leader_id = self.leaderID
    wire.pointee.leader_epoch = self.leaderEpoch
    if let message = self.error { wire.pointee.error = arena.message(message) }
    if let value = self.logEndOffset {
      wire.pointee.log_end_offset_presence_case = .init(7)
      wire.pointee.log_end_offset = value
    }
    (wire.pointee.n_passed_over, wire.pointee.passed_over) = arena.numbers(self.passedOver)
  }
}

extension NewswireV1.ReassignPartitionsRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ReassignPartitionsRequest"
  package typealias Wire = Newswire__V1__ReassignPartitionsRequest
  package static let schema = MessageSchema(of: Newswire__V1__ReassignPartitionsRequest.self, newswire__v1__reassign_partitions_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ReassignPartitionsRequest>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
    self.validateOnly = wire.pointee.validate_only != 0
    CValue.assign(&self.requestID, wire.pointee.request_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ReassignPartitionsRequest>, in arena: Arena) {
    newswire__v1__reassign_partitions_request__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
    wire.pointee.request_id = arena.string(self.requestID)
  }
}

extension NewswireV1.PartitionReassignment: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.PartitionReassignment"
  package typealias Wire = Newswire__V1__PartitionReassignment
  package static let schema = MessageSchema(of: Newswire__V1__PartitionReassignment.self, newswire__v1__partition_reassignment__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__PartitionReassignment>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.replicas = CValue.numbers(wire.pointee.replicas, wire.pointee.n_replicas)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__PartitionReassignment>, in arena: Arena) {
    newswire__v1__partition_reassignment__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    (wire.pointee.n_replicas, wire.pointee.replicas) = arena.numbers(self.replicas)
  }
}

extension NewswireV1.ReassignPartitionsResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ReassignPartitionsResponse"
  package typealias Wire = Newswire__V1__ReassignPartitionsResponse
  package static let schema = MessageSchema(of: Newswire__V1__ReassignPartitionsResponse.self, newswire__v1__reassign_partitions_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ReassignPartitionsResponse>) {
    CValue.assign(&self.partitions, wire.pointee.partitions, wire.pointee.n_partitions)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ReassignPartitionsResponse>, in arena: Arena) {
    newswire__v1__reassign_partitions_response__init(wire)
    (wire.pointee.n_partitions, wire.pointee.partitions) = arena.messages(self.partitions)
  }
}

extension NewswireV1.ReassignedPartition: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.ReassignedPartition"
  package typealias Wire = Newswire__V1__ReassignedPartition
  package static let schema = MessageSchema(of: Newswire__V1__ReassignedPartition.self, newswire__v1__reassigned_partition__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__ReassignedPartition>) {
    CValue.assign(&self.topic, wire.pointee.topic)
    CValue.assign(&self.topicID, wire.pointee.topic_id)
    self.partition = wire.pointee.partition
    self.replicas = CValue.numbers(wire.pointee.replicas, wire.pointee.n_replicas)
    self.targetReplicas = CValue.numbers(wire.pointee.target_replicas, wire.pointee.n_target_replicas)
    self.error = wire.pointee.error.map { .init(wire: $0) }
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__ReassignedPartition>, in arena: Arena) {
    newswire__v1__reassigned_partition__init(wire)
    wire.pointee.topic = arena.string(self.topic)
    wire.pointee.topic_id = arena.bytes(self.topicID)
    wire.pointee.partition = self.partition
    (wire.pointee.n_replicas, wire.pointee.replicas) = arena.numbers(self.replicas)
    (wire.pointee.n_target_replicas, wire.pointee.target_replicas) = arena.numbers(self.targetReplicas)
    if let message = self.error { wire.pointee.error = arena.message(message) }
  }
}

extension NewswireV1.DrainBrokerRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DrainBrokerRequest"
  package typealias Wire = Newswire__V1__DrainBrokerRequest
  package static let schema = MessageSchema(of: Newswire__V1__DrainBrokerRequest.self, newswire__v1__drain_broker_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DrainBrokerRequest>) {
    self.brokerID = wire.pointee.broker_id
    self.cancel = wire.pointee.cancel != 0
    self.validateOnly = wire.pointee.validate_only != 0
    CValue.assign(&self.requestID, wire.pointee.request_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DrainBrokerRequest>, in arena: Arena) {
    newswire__v1__drain_broker_request__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.cancel = self.cancel ? 1 : 0
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
    wire.pointee.request_id = arena.string(self.requestID)
  }
}

extension NewswireV1.DrainBrokerResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.DrainBrokerResponse"
  package typealias Wire = Newswire__V1__DrainBrokerResponse
  package static let schema = MessageSchema(of: Newswire__V1__DrainBrokerResponse.self, newswire__v1__drain_broker_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__DrainBrokerResponse>) {
    self.leadersLeft = wire.pointee.leaders_left
    self.replicasLeft = wire.pointee.replicas_left
    self.replicasStuck = wire.pointee.replicas_stuck
    self.draining = wire.pointee.draining != 0
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__DrainBrokerResponse>, in arena: Arena) {
    newswire__v1__drain_broker_response__init(wire)
    wire.pointee.leaders_left = self.leadersLeft
    wire.pointee.replicas_left = self.replicasLeft
    wire.pointee.replicas_stuck = self.replicasStuck
    wire.pointee.draining = self.draining ? 1 : 0
  }
}

extension NewswireV1.RemoveBrokerRequest: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.RemoveBrokerRequest"
  package typealias Wire = Newswire__V1__RemoveBrokerRequest
  package static let schema = MessageSchema(of: Newswire__V1__RemoveBrokerRequest.self, newswire__v1__remove_broker_request__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__RemoveBrokerRequest>) {
    self.brokerID = wire.pointee.broker_id
    self.validateOnly = wire.pointee.validate_only != 0
    CValue.assign(&self.requestID, wire.pointee.request_id)
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__RemoveBrokerRequest>, in arena: Arena) {
    newswire__v1__remove_broker_request__init(wire)
    wire.pointee.broker_id = self.brokerID
    wire.pointee.validate_only = self.validateOnly ? 1 : 0
    wire.pointee.request_id = arena.string(self.requestID)
  }
}

extension NewswireV1.RemoveBrokerResponse: WireMessage {
  /// The message's full name.
  public static let messageName = "newswire.v1.RemoveBrokerResponse"
  package typealias Wire = Newswire__V1__RemoveBrokerResponse
  package static let schema = MessageSchema(of: Newswire__V1__RemoveBrokerResponse.self, newswire__v1__remove_broker_response__init)

  /// Reads the message from its bytes; throws if they are not exactly one.
  public init(decoding bytes: ByteSlice) throws(MessageError) { try decode(bytes) }
  /// Replaces the message with the one in `bytes`, and estimates its memory; throws if they are not exactly one.
  @discardableResult
  public mutating func decode(_ bytes: ByteSlice) throws(MessageError) -> Int {
    try WireCodec.decode(bytes, into: &self)
  }
  /// The message as bytes.
  public func encoded() -> EncodedMessage { WireCodec.encode(self) }

  package mutating func assign(_ wire: UnsafePointer<Newswire__V1__RemoveBrokerResponse>) {
  }

  package func fill(_ wire: UnsafeMutablePointer<Newswire__V1__RemoveBrokerResponse>, in arena: Arena) {
    newswire__v1__remove_broker_response__init(wire)
  }
}
