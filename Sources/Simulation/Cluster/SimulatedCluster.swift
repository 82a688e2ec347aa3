import ClusterMetadata
import Model
import Partition
import SegmentedLog

/// The machines of a run and the processes on them.
final class SimulatedCluster {
  let world: World
  /// What topics begin with. With `os`, records survive only as long as one of their two replicas keeps its memory. So
  /// only one broker ever loses power then, and none its disk.
  let flush: TopicConfiguration.Flush
  private let coordinatorMachine = CoordinatorProcess.Machine()
  private(set) var machines: [BrokerProcess.Machine] = []
  private var groupMachines: [GroupCoordinatorProcess.Machine] = []

  init(brokers: Int, groupCoordinators: Int, flush: TopicConfiguration.Flush, in world: World) {
    self.flush = flush
    self.world = world
    machines = (1...brokers).map { BrokerProcess.Machine(BrokerID(Int32($0))) }
    groupMachines = (0..<groupCoordinators).map { GroupCoordinatorProcess.Machine(GroupCoordinatorID(Int32($0 + 1))) }
  }

  /// Starts every process that is not running.
  func start() {
    startCoordinator()
    for machine in machines { start(machine) }
    for machine in groupMachines { start(machine) }
  }

  /// Adds a broker and starts it.
  func addBroker() {
    let machine = BrokerProcess.Machine(BrokerID(Int32(machines.count + 1)))
    machines.append(machine)
    start(machine)
  }

  // MARK: Who runs

  var coordinator: CoordinatorProcess? { world.process(at: .coordinator) as? CoordinatorProcess }

  var coordinatorDisk: SimulatedDisk { coordinatorMachine.disk }

  func broker(_ machine: BrokerProcess.Machine) -> BrokerProcess? {
    world.process(at: .broker(machine.id)) as? BrokerProcess
  }

  var groupCoordinators: [GroupCoordinatorProcess] {
    groupMachines.compactMap { world.process(at: .groupCoordinator($0.id)) as? GroupCoordinatorProcess }
  }

  /// The addresses of all nodes, without clients.
  var addresses: [Address] {
    [.coordinator] + machines.map { .broker($0.id) } + groupMachines.map { .groupCoordinator($0.id) }
  }

  // MARK: Starting and dying

  func startCoordinator() {
    guard coordinator == nil else { return }
    // It needs room to start.
    coordinatorDisk.bytesMax = .max
    _ = CoordinatorProcess(coordinatorMachine, in: world)
  }

  func start(_ machine: BrokerProcess.Machine) {
    guard broker(machine) == nil else { return }
    let process = BrokerProcess(machine, in: world)
    process.onLogFailed = { [unowned self, unowned process] in
      process.onLogFailed = nil
      // The operating system has discarded what it could not write.
      world.after(world.milliseconds(50...2000), process) { [unowned self] in
        crash(machine, withPower: true, startAfter: world.milliseconds(50...1000))
      }
    }
  }

  func start(_ machine: GroupCoordinatorProcess.Machine) {
    guard world.process(at: .groupCoordinator(machine.id)) == nil else { return }
    _ = GroupCoordinatorProcess(machine, in: world)
  }

  /// Kills a broker and restarts it later.
  func crash(
    _ machine: BrokerProcess.Machine, withPower: Bool, noticedAfter: Duration? = nil, startAfter: Duration
  ) {
    guard let process = broker(machine) else { return }
    process.kill(withPower: withPower)
    if let noticedAfter {
      // The coordinator sees the connection close.
      world.after(noticedAfter, nil) { [unowned self] in coordinator?.lost(.broker(machine.id)) }
    }
    world.after(startAfter, nil) { [unowned self] in start(machine) }
  }

  /// Stops a broker cleanly and restarts it later.
  func restart(_ machine: BrokerProcess.Machine, startAfter: Duration) {
    guard let process = broker(machine) else { return }
    process.stop { [unowned self] in
      world.after(startAfter, nil) { [unowned self] in start(machine) }
    }
  }

  /// Restarts a broker with the disks that it lacks, if any.
  func mountAll(of machine: BrokerProcess.Machine) {
    for folder in machine.folders { folder.isMounted = true }
    guard let process = broker(machine), process.directory.folders.count < machine.folders.count else { return }
    crash(machine, withPower: false, startAfter: world.milliseconds(20...500))
  }

  /// True if the broker may lose what it has not synced.
  func mayLosePower(_ machine: BrokerProcess.Machine) -> Bool { flush == .disk || machine === machines.first }

  /// True if a broker's replica may be destroyed without losing acknowledged records: every other member of the
  /// partition holds them all. A member that does not may be damaged without the coordinator's knowledge, and must not
  /// be the only one left. Where one replica in sync is enough, the coordinator may rely on this one alone at any time.
  func mayLose(_ place: TopicPartition, on broker: BrokerID) -> Bool {
    guard flush == .disk, coordinator?.pendingMinimumsCount == 0, world.checker.hasBegun(world.eras.latest(place))
    else { return false }
    guard let image = coordinator?.image, let state = image.partition(place), let topic = image.topic(place.topic),
      topic.configuration.insyncReplicasMin(replicationFactor: state.replicationFactor) > 1
    else { return false }
    let others = (state.isr + state.eligibleLeaders).filter { $0 != broker }
    let outside = state.replicas.map(\.broker).filter { $0 != broker && !others.contains($0) }
    return !others.isEmpty && state.damaged.isEmpty && others.allSatisfy { holdsAll(place, $0) }
      && outside.allSatisfy { hasSoundDisk(place, $0) }
  }

  /// True if no replica of the partition has been destroyed, even on brokers that are down. The coordinator gives up a
  /// replica whose disk is absent as soon as another one leads.
  func isIntact(_ place: TopicPartition) -> Bool {
    guard let state = coordinator?.image.partition(place) else { return false }
    return machines.filter { state.hasReplica(on: $0.id) }.allSatisfy { machine in
      machine.folders.first { $0.id == state.folder(on: machine.id) }?.disks[place]?.isSpoiled == false
    }
  }

  /// True if every in-sync replica of the topic holds all acknowledged records, so that each could go on alone.
  func mayRelyOnOne(_ topic: Topic) -> Bool {
    coordinator?.image.partitions(of: topic).allSatisfy { place, state in
      state.isr.allSatisfy { holdsAll(place, $0) }
    } ?? false
  }

  /// A replica that is not a member may become one before its disk's damage is found, so its disk must be sound.
  private func hasSoundDisk(_ place: TopicPartition, _ broker: BrokerID) -> Bool {
    guard let process = world.process(at: .broker(broker)) as? BrokerProcess, let replica = process.replica(place)
    else { return false }
    return !replica.storage.disk.isSpoiled
  }

  private func holdsAll(_ place: TopicPartition, _ broker: BrokerID) -> Bool {
    guard let process = world.process(at: .broker(broker)) as? BrokerProcess, !process.hasDamage(of: place),
      let storage = process.replica(place)?.storage
    else { return false }
    return !storage.disk.isSpoiled && storage.log.state == .open
      && storage.log.ends.syncedEndOffset >= world.checker.committedEnd(place)
  }

  func crashCoordinator(withPower: Bool, startAfter: Duration) {
    guard let coordinator else { return }
    coordinator.kill(withPower: withPower)
    world.after(startAfter, nil) { [unowned self] in startCoordinator() }
  }

  func crashGroupCoordinator(_ process: GroupCoordinatorProcess, noticedAfter: Duration? = nil, startAfter: Duration) {
    guard process.isAlive, let machine = groupMachines.first(where: { $0.id == process.id }) else { return }
    process.die()
    if let noticedAfter {
      world.after(noticedAfter, nil) { [unowned self] in coordinator?.lost(.groupCoordinator(machine.id)) }
    }
    world.after(startAfter, nil) { [unowned self] in start(machine) }
  }

  /// Removes every fault but those of clocks, and resumes every paused process.
  func heal() {
    world.network.mendAll()
    coordinatorDisk.bytesMax = .max
    for machine in machines {
      for folder in machine.folders { folder.heal() }
      mountAll(of: machine)
      machine.slowness = 1
      broker(machine)?.setSlowness(1)
      if let process = broker(machine) { world.wake(process) }
    }
    for process in groupCoordinators { world.wake(process) }
    if let coordinator { world.wake(coordinator) }
    start()
  }
}
