public import Model

/// An address of a node, with the name of its listener.
public struct ListenerAddress: Hashable, Sendable {
  /// The listener's name. Clients receive the addresses of the listener they are connected to.
  public let name: String
  /// The advertised host.
  public let host: String
  /// The advertised port.
  public let port: UInt16

  /// Creates an address.
  public init(name: String, host: String, port: UInt16) {
    self.name = name
    self.host = host
    self.port = port
  }

  /// What a client connects to: `host:port`, with brackets around an IPv6 address.
  public var endpoint: String { HostPort.join(host, port) }
}

/// A broker process's description of itself when it registered.
public struct BrokerRegistration: Hashable, Sendable {
  /// The broker.
  public let id: BrokerID
  /// The epoch of this registration.
  public internal(set) var epoch: BrokerEpoch
  /// Identifies the process; generated at every start.
  public let incarnation: UUID128
  /// Its addresses.
  public let listeners: [ListenerAddress]
  /// Its rack; a partition's replicas are spread across racks.
  public let rack: String?
  /// Its disk folders.
  public let folders: [UUID128]
  /// Its software version.
  public let version: String
  /// When it registered, by the coordinator's clock; 0 if unknown.
  public let registeredAt: Timestamp
  /// Its earlier disk folders that it came without.
  public internal(set) var absentFolders: [AbsentFolder]

  /// Creates a registration.
  public init(
    id: BrokerID, epoch: BrokerEpoch, incarnation: UUID128, listeners: [ListenerAddress], rack: String?,
    folders: [UUID128], version: String, registeredAt: Timestamp = Timestamp(0), absentFolders: [AbsentFolder] = []
  ) {
    self.id = id
    self.epoch = epoch
    self.incarnation = incarnation
    self.listeners = listeners
    self.rack = rack
    self.folders = folders
    self.version = version
    self.registeredAt = registeredAt
    self.absentFolders = absentFolders
  }
}

/// A disk folder that a broker has come without: its disk has failed or is not mounted.
public struct AbsentFolder: Hashable, Sendable {
  /// The folder.
  public let id: UUID128
  /// The broker's last registration that had it.
  public let epoch: BrokerEpoch
  /// The process of that registration.
  public let incarnation: UUID128

  /// Creates a description of an absent folder.
  public init(id: UUID128, epoch: BrokerEpoch, incarnation: UUID128) {
    self.id = id
    self.epoch = epoch
    self.incarnation = incarnation
  }
}

/// Whether a broker can lead partitions and join in-sync sets.
public enum BrokerAvailability: Int, Hashable, Sendable, CaseIterable {
  /// Can do neither: it has just registered, or its lease has expired.
  case fenced = 0
  /// Can do both. It has applied all metadata up to its registration.
  case active = 1
  /// Has asked to shut down: it keeps only what no other broker can lead, and gets nothing new.
  case shuttingDown = 2
}

/// The metadata about a broker.
public struct Broker: Hashable, Sendable {
  /// What its process reported at registration.
  public internal(set) var registration: BrokerRegistration
  /// Whether it can lead.
  public internal(set) var availability: BrokerAvailability
  /// True if an operator is draining it. It gets no new replicas, and leads only what no other broker can.
  public internal(set) var isDraining: Bool
  /// Its disk folders that are failed or full.
  public internal(set) var folderFaults = FolderFaults()

  /// The broker's ID.
  public var id: BrokerID { registration.id }
  /// The epoch of its registration.
  public var epoch: BrokerEpoch { registration.epoch }

  /// The broker's availability for a replica in `folder`, or in any of its folders if that is nil. In a full folder it
  /// counts as shutting down, so it keeps only what no other broker can lead.
  public func availability(of folder: UUID128?) -> BrokerAvailability {
    guard let folder = folder ?? bestFolders.first else { return availability }
    if lacks(folder) || folderFaults.failed.contains(folder) { return .fenced }
    return availability == .active && folderFaults.full.contains(folder) ? .shuttingDown : availability
  }

  /// The folders with as few faults as possible; none only if the broker has registered none.
  var bestFolders: [UUID128] {
    let usable = usableFolders
    guard usable.isEmpty else { return usable }
    let sound = soundFolders
    return sound.isEmpty ? registration.folders : sound
  }

  /// True if the broker has registered without this folder.
  func lacks(_ folder: UUID128) -> Bool {
    !registration.folders.isEmpty && !registration.folders.contains(folder)
  }

  /// True if the broker can lead a replica in `folder` and is not being drained.
  func isWilling(_ folder: UUID128?) -> Bool { availability(of: folder) == .active && !isDraining }

  /// True if the broker is active and can read a replica in `folder`, which may be full.
  func serves(_ folder: UUID128?) -> Bool { availability == .active && availability(of: folder) != .fenced }

  /// True if the broker can take new replicas.
  var isUsable: Bool { availability == .active && hasPlace }

  private var hasPlace: Bool { !isDraining && (registration.folders.isEmpty || !usableFolders.isEmpty) }

  /// True if the broker can take new replicas once it is available and has disk space.
  var mayHavePlace: Bool { !isDraining && (registration.folders.isEmpty || !soundFolders.isEmpty) }

  /// The folders that have not failed, even if they are full.
  var soundFolders: [UUID128] { registration.folders.filter { !folderFaults.failed.contains($0) } }

  /// The folders that can take new replicas.
  var usableFolders: [UUID128] { registration.folders.filter(hasRoom) }

  private func hasRoom(in folder: UUID128) -> Bool {
    !folderFaults.failed.contains(folder) && !folderFaults.full.contains(folder)
  }
}

/// The disk folders of a broker that are failed or full.
public struct FolderFaults: Hashable, Sendable {
  /// Failed folders, whose replicas can neither lead nor follow.
  public let failed: Set<UUID128>
  /// Full folders, whose replicas lead only if no other can.
  public let full: Set<UUID128>

  /// Creates a set of faults; empty by default.
  public init(failed: Set<UUID128> = [], full: Set<UUID128> = []) {
    self.failed = failed
    self.full = full
  }
}

/// A coordinator process's description of itself when it became active.
public struct CoordinatorRegistration: Hashable, Sendable {
  /// The coordinator.
  public let id: CoordinatorID
  /// Its addresses.
  public let listeners: [ListenerAddress]
  /// Its rack.
  public let rack: String?
  /// Its software version.
  public let version: String
  /// When it registered, by its own clock; 0 if unknown.
  public let registeredAt: Timestamp

  /// Creates a registration.
  public init(
    id: CoordinatorID, listeners: [ListenerAddress], rack: String? = nil, version: String,
    registeredAt: Timestamp = Timestamp(0)
  ) {
    self.id = id
    self.listeners = listeners
    self.rack = rack
    self.version = version
    self.registeredAt = registeredAt
  }
}

/// A group coordinator process's description of itself when it registered.
public struct GroupCoordinatorRegistration: Hashable, Sendable {
  /// The group coordinator.
  public let id: GroupCoordinatorID
  /// The epoch of this registration.
  public internal(set) var epoch: GroupCoordinatorEpoch
  /// Identifies the process; generated at every start.
  public let incarnation: UUID128
  /// Its addresses.
  public let listeners: [ListenerAddress]
  /// Its rack.
  public let rack: String?
  /// Its software version.
  public let version: String
  /// When it registered, by the coordinator's clock; 0 if unknown.
  public let registeredAt: Timestamp

  /// Creates a registration.
  public init(
    id: GroupCoordinatorID, epoch: GroupCoordinatorEpoch, incarnation: UUID128, listeners: [ListenerAddress],
    rack: String?, version: String, registeredAt: Timestamp = Timestamp(0)
  ) {
    self.id = id
    self.epoch = epoch
    self.incarnation = incarnation
    self.listeners = listeners
    self.rack = rack
    self.version = version
    self.registeredAt = registeredAt
  }
}

/// The metadata about a group coordinator.
public struct GroupCoordinator: Hashable, Sendable {
  /// What its process reported at registration.
  public internal(set) var registration: GroupCoordinatorRegistration
  /// True while it has a lease. Only live group coordinators own shards.
  public internal(set) var isLive: Bool

  /// The group coordinator's ID.
  public var id: GroupCoordinatorID { registration.id }
  /// The epoch of its registration.
  public var epoch: GroupCoordinatorEpoch { registration.epoch }
}

/// The owner of a group shard, which is a partition of `__consumer_offsets`.
public struct GroupShardOwner: Hashable, Sendable {
  /// The owner; nil if there is no live group coordinator.
  public let owner: GroupCoordinatorID?
  /// The epoch of the owner's registration; nil if there is no owner. A restarted process counts as a new owner.
  public let ownerEpoch: GroupCoordinatorEpoch?
  /// Increases with every change of owner.
  public let epoch: ShardEpoch

  /// Creates an ownership that starts with `epoch`.
  public init(owner: GroupCoordinatorID?, ownerEpoch: GroupCoordinatorEpoch?, epoch: ShardEpoch) {
    self.owner = owner
    self.ownerEpoch = ownerEpoch
    self.epoch = epoch
  }
}
