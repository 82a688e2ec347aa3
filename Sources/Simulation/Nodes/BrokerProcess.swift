import ClusterMetadata
import Model
import Partition
import ReplicaRoster
import SegmentedLog

/// A broker's process: registers, follows the metadata, and keeps replicas on its machine's disks.
final class BrokerProcess: MetadataFollower {
  /// The state that survives the process.
  final class Machine {
    let id: BrokerID
    private(set) var folders: [SimulatedFolder]
    /// The error of its clock in milliseconds.
    var clockSkew: Int64 = 0
    /// The factor by which its replicas' time runs too fast.
    var clockRate: Int64 = 1
    /// The factor by which its disk is slower than usual.
    var slowness = 1
    /// True from a registration until all logs are closed.
    fileprivate(set) var isLeftOpen = false
    /// How many times its process has been started.
    fileprivate var starts: UInt64 = 0

    init(_ id: BrokerID) {
      self.id = id
      // Every other broker has two disks.
      folders = (0...UInt64(id.rawValue % 2)).map { SimulatedFolder(UUID128(high: $0 << 32, low: UInt64(id.rawValue))) }
    }

    var sortedDisks: [SimulatedDisk] { folders.flatMap(\.sortedDisks).map(\.value) }

    /// Replaces a disk with an empty one.
    func replace(_ old: SimulatedFolder) {
      folders = folders.map { $0 === old ? SimulatedFolder(UUID128(high: old.id.high + 1, low: old.id.low)) : $0 }
    }
  }

  let machine: Machine
  let id: BrokerID
  /// The ID of this process.
  let incarnation: UUID128
  /// The epoch of the current registration; nil if there is none.
  private(set) var epoch: BrokerEpoch?
  private(set) lazy var directory = SimulatedDirectory(of: self)
  /// Called after a clean shutdown; nil unless one was requested.
  private var onStopped: (() -> Void)?
  /// The brokers that it could not reach when it last looked.
  private(set) var unreachable: [BrokerID: BrokerEpoch] = [:]
  private var outlets: [InSyncSet.Member: FollowerOutlet] = [:]
  /// The shared rate limit for followers that are catching up.
  lazy var catchUpQuota = ByteQuota(bytesPerSecond: 200_000, at: world.now)
  /// Called when a log becomes unusable until the process restarts.
  var onLogFailed: (() -> Void)?
  /// Called just before a cleaned segment replaces the old one.
  var onSwap: (() -> Void)?
  private lazy var scrubbing = SimulatedScrubbing(on: self, in: world)

  init(_ machine: Machine, in world: World) {
    self.machine = machine
    id = machine.id
    machine.starts += 1
    incarnation = UUID128(high: UInt64(id.rawValue), low: machine.starts)
    super.init(address: .broker(id), in: world)
    register()
    heartbeat()
    tick()
  }

  /// The time by which its replicas measure their timeouts.
  var instant: Instant { Instant(world.now.rawValue * machine.clockRate) }

  /// The time of day on its clock.
  var timestamp: Timestamp { Timestamp(world.timestamp.rawValue + machine.clockSkew) }

  var sortedReplicas: [BrokerReplica] { directory.replicas.sorted { $0.key < $1.key }.map(\.value) }

  func replica(_ place: TopicPartition) -> BrokerReplica? { directory.replicas[place] }

  /// Kills the process. With `withPower`, the machine loses power and unsynced data may be lost.
  func kill(withPower: Bool) {
    for replica in sortedReplicas {
      let ends = replica.storage.log.ends
      world.trace(replica.place, "broker \(id) dies, \(withPower ? "without power" : "killed"); its log: \(ends)")
      replica.storage.breakOff()
      if withPower { losePower(replica.storage.disk) }
    }
    die()
  }

  private func losePower(_ disk: SimulatedDisk) {
    let torn = disk.sectorsTorn
    if world.withRandom({ disk.losePower(using: &$0) }) { world.count(.unsyncedLosses) }
    world.count(.sectorsTorn, disk.sectorsTorn - torn)
  }

  /// Shuts down cleanly: hands over its leaderships, closes its logs and ends.
  func stop(completion: @escaping () -> Void) {
    onStopped = completion
    sendHeartbeat()
  }

  private func end() {
    let closed = sortedReplicas.map { $0.storage.close() }
    machine.isLeftOpen = closed.contains(false) || !directory.faults.failed.isEmpty
    die()
    onStopped?()
  }

  // MARK: Membership

  private func register() {
    let registration = BrokerRegistration(
      id: id, epoch: BrokerEpoch(0), incarnation: incarnation,
      listeners: [ListenerAddress(name: "internal", host: "b\(id)", port: 9191)], rack: nil,
      folders: directory.folders.map(\.id),
      version: "1")
    let request = RegisterBroker(
      registration: registration, clusterID: nil, damaged: directory.damages.mapValues(\.found.end),
      unsynced: directory.unsynced, folderUses: directory.folderUses)
    ask(.registerBroker(request)) { [self] answer in
      guard case .success(.brokerRegistered(let reply))? = answer else {
        return world.after(.milliseconds(200), self) { [self] in register() }
      }
      epoch = reply.epoch
      machine.isLeftOpen = true
      directory.registered(reply.epoch)
      sendHeartbeat()
    }
  }

  private func heartbeat() {
    world.after(.seconds(1), self) { [self] in
      for folder in directory.folders { folder.writeList() }
      watchPeers()
      sendHeartbeat()
      heartbeat()
    }
  }

  /// Reports at once, unlike a real broker, so that shorter cuts move leaders too.
  private func watchPeers() {
    unreachable = [:]
    for peer in image.brokers where peer.id != id && peer.availability == .active {
      let other = Address.broker(peer.id)
      guard world.network.isCut(from: address, to: other) || world.network.isCut(from: other, to: address) else {
        continue
      }
      unreachable[peer.id] = peer.epoch
    }
  }

  func sendHeartbeat() {
    guard let epoch else { return }
    let heartbeat = BrokerHeartbeat(
      id: id, epoch: epoch, appliedEndOffset: image.endOffset, wantsShutdown: onStopped != nil,
      folderFaults: directory.faults,
      damaged: directory.damages.mapValues(\.found), unreachable: unreachable)
    ask(.brokerHeartbeat(heartbeat)) { [self] answer in
      if case .success(.brokerHeartbeat(let reply))? = answer, reply.mayShutDown, self.epoch == epoch {
        return end()
      }
      guard case .failure(let refusal)? = answer, refusal.reason == .fencedBrokerEpoch, self.epoch == epoch else {
        return
      }
      self.epoch = nil
      world.count(.registrationsLost)
      register()
    }
  }

  // MARK: Metadata

  override func imageChanged(since end: MetadataOffset) {
    directory.handle(.metadataChanged(image))
    // A broker reports at once that its metadata includes its own registration.
    if let epoch, epoch.rawValue >= end.rawValue, image.endOffset.rawValue > epoch.rawValue { sendHeartbeat() }
  }

  // MARK: Disks

  func hasDamage(of place: TopicPartition) -> Bool { directory.damages[place] != nil }

  func setSlowness(_ slowness: Int) {
    for replica in sortedReplicas { replica.storage.slowness = slowness }
  }

  private func tick() {
    world.after(.milliseconds(200), self) { [self] in
      for replica in sortedReplicas { replica.tick() }
      scrubbing.timeElapsed()
      tick()
    }
  }

  // MARK: What its replicas ask for

  /// Sends a message over a connection between brokers. If it does not arrive, the connection closes and is
  /// re-established.
  func send(_ message: ReplicationMessage, of place: TopicPartition, to broker: BrokerID) {
    let (world, own) = (world, id)
    let connection = Connection(ends: [min(own, broker), max(own, broker)], place: place)
    func reconnect() {
      guard world.broken.insert(connection).inserted else { return }
      world.after(world.milliseconds(50...500), nil) { [unowned world] in
        world.broken.remove(connection)
        for (end, other) in [(own, broker), (broker, own)] {
          (world.process(at: .broker(end)) as? BrokerProcess)?.connected(to: other, place)
        }
      }
    }
    world.send(from: address, to: .broker(broker), isOrdered: true, onLoss: reconnect) { process in
      (process as? BrokerProcess)?.replica(place)?.receive(message)
    }
  }

  // MARK: Followers

  /// The outlet to a follower's process. Outlets to earlier processes of the same broker are removed.
  func outlet(to member: InSyncSet.Member) -> FollowerOutlet {
    if let known = outlets[member] { return known }
    outlets = outlets.filter { $0.key.broker != member.broker }
    let outlet = FollowerOutlet(to: member, from: self)
    outlets[member] = outlet
    return outlet
  }

  /// Stops feeding a partition to all followers until they ask again.
  func drop(_ place: TopicPartition) {
    for outlet in sortedOutlets { outlet.drop(place) }
  }

  /// A log has grown, or its high watermark has moved.
  func logGrew(_ replica: BrokerReplica) {
    for outlet in sortedOutlets { outlet.grown(replica) }
  }

  private var sortedOutlets: [FollowerOutlet] {
    outlets.sorted { $0.key.broker < $1.key.broker }.map(\.value)
  }

  private func connected(to broker: BrokerID, _ place: TopicPartition) {
    world.after(.zero, self) { [self] in replica(place)?.handle(.feedInterrupted(broker)) }
  }

  func propose(_ proposal: InSyncSet.Proposal, for replica: BrokerReplica) {
    guard let epoch else { return }
    let isShrinking = image.partition(replica.place).map { proposal.members.count < $0.isr.count } ?? false
    let change = AlterPartitions.Change(
      partition: replica.place, leaderEpoch: proposal.leaderEpoch, partitionEpoch: proposal.partitionEpoch,
      isr: proposal.members.map { AlterPartitions.Member(broker: $0.broker, epoch: $0.epoch) })
    ask(.alterPartitions(AlterPartitions(broker: id, brokerEpoch: epoch, changes: [change]))) {
      [unowned world] answer in
      guard case .success(.partitionsAltered(let results))? = answer, let result = results.first else { return }
      switch result {
      case .success(let state):
        world.count(.inSyncSetsChanged)
        if isShrinking { world.count(.followersDropped) }
        replica.handle(.inSyncSetDecided(leaderEpoch: proposal.leaderEpoch, state.epoch, state.isr))
      case .failure(let refusal) where refusal.reason == .ineligibleReplica:
        replica.handle(.inSyncSetRefused(proposal))
      case .failure: break
      }
    }
  }
}

/// A connection between two brokers, for one partition.
struct Connection: Hashable {
  let ends: [BrokerID]
  let place: TopicPartition
}

/// A partition's state in one line.
func describe(_ state: PartitionState) -> String {
  let leader = state.leader.map { "\($0)" } ?? "nobody"
  return "leader \(leader) in epoch \(state.leaderEpoch), in sync \(state.isr), eligible \(state.eligibleLeaders), "
    + "partition epoch \(state.epoch)"
}
