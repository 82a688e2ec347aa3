import ClusterMetadata
import Model
import SegmentedLog

/// Injects the planned faults.
final class FaultInjector {
  unowned let cluster: SimulatedCluster
  let world: World
  private var members: [GroupMemberClient] = []
  private let brokersMax: Int
  /// The faults that were injected, in order.
  private(set) var happened: [InjectedFault] = []
  private(set) var isOver = false

  init(_ cluster: SimulatedCluster, members: [GroupMemberClient]) {
    self.cluster = cluster
    self.members = members
    world = cluster.world
    brokersMax = cluster.machines.count + 2
  }

  /// Starts the plan's lasting faults, and schedules the others.
  func begin(_ plan: HistoryPlan, seed: UInt64, during length: Duration) {
    if plan.faults.contains(.drift) {
      for machine in cluster.machines where world.chance(0.6) { machine.clockRate = Int64(world.pick(2...5)) }
    }
    if plan.faults.contains(.loss) { world.network.loss = 0.002 }
    if plan.faults.contains(.duplicate) { world.network.duplication = 0.002 }
    if plan.faults.contains(.delay) { world.network.lateness = plan.lateness }
    world.network.reorders = plan.faults.contains(.reorder)
    world.traceAll(
      "throughout: \(plan.faults.filter(\.isLasting).map(\.rawValue).sorted()), clock rates \(cluster.machines.map(\.clockRate))"
    )
    for fault in PlannedFault.plan(plan, seed: seed, during: length)
    where plan.faultNumbers?.contains(fault.number) ?? true {
      world.after(fault.at, nil) { [unowned self] in
        guard !isOver else { return }
        var chance = Seeded(fault.seed)
        guard let words = inject(fault.kind, &chance) else { return }
        let injected = InjectedFault(number: fault.number, kind: fault.kind, at: world.now, words: words)
        happened.append(injected)
        world.traceAll("FAULT \(fault.number) \(words)")
      }
    }
  }

  /// Stops injecting faults.
  func end() { isOver = true }

  /// Injects a fault and returns its description; nil if it is not possible now.
  private func inject(_ kind: FaultKind, _ chance: inout Seeded) -> String? {
    guard let machine = cluster.machines.randomElement(using: &chance) else { return nil }
    let name = "broker \(machine.id)"
    switch kind {
    case .restart:
      guard let process = cluster.broker(machine), !process.isPaused else { return nil }
      cluster.restart(machine, startAfter: chance.milliseconds(20...1500))
      return "\(name) is stopped in order"
    case .kill, .power: return crash(machine, withPower: kind == .power, &chance)
    case .blackout: return blackOut(&chance)
    case .coordinator: return stopCoordinator(&chance)
    case .group: return stopGroupCoordinator(&chance)
    case .member:
      guard let member = members.randomElement(using: &chance) else { return nil }
      let leaves = chance.chance(0.5)
      member.startAgain(leaves: leaves)
      return "group member \(member.address.number) \(leaves ? "leaves" : "killed")"
    case .pause:
      guard let process = cluster.broker(machine), !process.isPaused else { return nil }
      return "\(name) stands still for \(pause(process, chance.milliseconds(100...9000)))"
    case .cut, .oneway: return cut(machine, isOneWay: kind == .oneway, &chance)
    case .split: return split(&chance)
    case .slow: return slow(machine, &chance)
    case .full: return fill(machine, &chance)
    case .sync:
      guard cluster.mayLosePower(machine), let disk = machine.sortedDisks.randomElement(using: &chance) else {
        return nil
      }
      disk.failingSync = Int.random(in: 0...3, using: &chance)
      return "a sync of \(name) will fail"
    case .flip: return flip(machine, &chance)
    case .disk: return replaceDisk(machine, &chance)
    case .unmount: return unmount(machine, &chance)
    case .vanish: return removeReplica(machine, &chance)
    case .swap: return crashAtSwap(machine, &chance)
    case .skew:
      world.haveClocksGoneWrong = true
      machine.clockSkew = Int64.random(in: -3_000_000...3_000_000, using: &chance)
      return "the clock of \(name) is off by \(machine.clockSkew) ms"
    case .drain: return drain(machine, &chance)
    case .reassign: return reassign(&chance)
    case .bounce: return bounce(machine, &chance)
    case .factor: return changeFactor(&chance)
    case .minimum: return changeMinimum(&chance)
    case .policy: return togglePolicy()
    case .unclean: return electUncleanly(&chance)
    case .prefer:
      guard let coordinator = cluster.coordinator else { return nil }
      coordinator.request(.electLeaders(ElectLeaders(partitions: nil))) { _ in }
      return "the preferred leaders are elected"
    case .topic: return createOrDeleteTopic(&chance)
    case .add:
      guard cluster.machines.count < brokersMax else { return nil }
      cluster.addBroker()
      return "broker \(cluster.machines.count) added"
    case .drift, .loss, .duplicate, .delay, .reorder: return nil
    }
  }

  private func crash(_ machine: BrokerProcess.Machine, withPower: Bool, _ chance: inout Seeded) -> String? {
    guard let process = cluster.broker(machine) else { return nil }
    let withPower = withPower && cluster.mayLosePower(machine)
    let noticedAfter = chance.chance(0.7) ? chance.milliseconds(1...100) : nil
    let startAfter = chance.milliseconds(20...(chance.chance(0.3) ? 9000 : 1500))
    // In half of the power failures, the disk was lagging behind.
    let slowness = withPower && chance.chance(0.5) ? Int.random(in: 20...200, using: &chance) : 1
    if slowness > 1 { process.setSlowness(slowness) }
    world.after(slowness > 1 ? chance.milliseconds(20...200) : .zero, process) { [unowned cluster] in
      cluster.crash(machine, withPower: withPower, noticedAfter: noticedAfter, startAfter: startAfter)
    }
    let noticed = noticedAfter.map { "noticed after \($0)" } ?? "not noticed"
    return "broker \(machine.id) \(withPower ? "without power" : "killed") for \(startAfter), \(noticed)"
  }

  private func crashAtSwap(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    guard let process = cluster.broker(machine) else { return nil }
    let withPower = chance.chance(0.6) && cluster.mayLosePower(machine)
    let (after, startAfter) = (chance.microseconds(0...3000), chance.milliseconds(20...1500))
    process.onSwap = { [unowned self, unowned process] in
      process.onSwap = nil
      guard !isOver else { return }
      world.after(after, process) { [unowned cluster] in
        cluster.crash(machine, withPower: withPower, startAfter: startAfter)
      }
    }
    return "broker \(machine.id) will \(withPower ? "lose power" : "be killed") at its next swap of segments"
  }

  private func blackOut(_ chance: inout Seeded) -> String? {
    for machine in cluster.machines { _ = crash(machine, withPower: true, &chance) }
    cluster.crashCoordinator(withPower: true, startAfter: chance.milliseconds(20...3000))
    for process in cluster.groupCoordinators {
      cluster.crashGroupCoordinator(process, startAfter: chance.milliseconds(20...3000))
    }
    return "all without power"
  }

  private func stopCoordinator(_ chance: inout Seeded) -> String? {
    guard let coordinator = cluster.coordinator, !coordinator.isPaused else { return nil }
    let duration = chance.milliseconds(20...3000)
    switch Int.random(in: 0..<4, using: &chance) {
    case 0: return "the coordinator stands still for \(pause(coordinator, duration))"
    case 1: cluster.crashCoordinator(withPower: false, startAfter: duration)
    default:
      coordinator.setSlowness(Int.random(in: 1...300, using: &chance))
      world.after(chance.milliseconds(1...300), coordinator) { [unowned cluster] in
        cluster.crashCoordinator(withPower: true, startAfter: duration)
      }
    }
    return "the coordinator is dead for \(duration)"
  }

  private func stopGroupCoordinator(_ chance: inout Seeded) -> String? {
    guard let process = cluster.groupCoordinators.randomElement(using: &chance), !process.isPaused else { return nil }
    let duration = chance.milliseconds(100...9000)
    if chance.chance(0.5) { return "group coordinator \(process.id) stands still for \(pause(process, duration))" }
    let noticedAfter = chance.chance(0.7) ? chance.milliseconds(1...50) : nil
    cluster.crashGroupCoordinator(process, noticedAfter: noticedAfter, startAfter: duration)
    return "group coordinator \(process.id) killed for \(duration)"
  }

  private func pause(_ process: Process, _ duration: Duration) -> Duration {
    process.pause()
    world.after(duration, nil) { [world] in world.wake(process) }
    return duration
  }

  private func cut(_ machine: BrokerProcess.Machine, isOneWay: Bool, _ chance: inout Seeded) -> String? {
    let own = Address.broker(machine.id)
    let others = cluster.addresses.filter { $0 != own }
    guard let single = others.randomElement(using: &chance) else { return nil }
    let brokers = cluster.machines.map { Address.broker($0.id) }.filter { $0 != own }
    // A broker that keeps its lease is replaced later than one that loses it.
    let (chosen, name, longest) =
      switch Int.random(in: 0..<10, using: &chance) {
      case 0..<3: (others, "all", 8000)
      case 3..<6 where !brokers.isEmpty: (brokers, "the other brokers", 16_000)
      default: ([single], "node \(single.number)", 8000)
      }
    let direction = isOneWay ? Int.random(in: 1...2, using: &chance) : 0
    let lines = chosen.flatMap { other in
      (direction == 1 ? [] : [(own, other)]) + (direction == 2 ? [] : [(other, own)])
    }
    let duration = chance.milliseconds(100...longest)
    cut(lines, for: duration)
    let way = ["in both directions", "towards it", "from it"][direction]
    return "broker \(machine.id) cut off from \(name) \(way) for \(duration)"
  }

  private func split(_ chance: inout Seeded) -> String? {
    let nodes = cluster.addresses.shuffled(using: &chance)
    let count = Int.random(in: 1...nodes.count / 2, using: &chance)
    let duration = chance.milliseconds(1000...12_000)
    cut(nodes[..<count].flatMap { one in nodes[count...].flatMap { [(one, $0), ($0, one)] } }, for: duration)
    return "nodes \(nodes[..<count].map(\.number).sorted()) cut off from the others for \(duration)"
  }

  private func cut(_ lines: [(from: Address, to: Address)], for duration: Duration) {
    for (from, to) in lines { world.network.cut(from: from, to: to) }
    world.after(duration, nil) { [unowned self] in
      guard !isOver else { return }
      for (from, to) in lines { world.network.mend(from: from, to: to) }
    }
  }

  private func slow(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    machine.slowness = Int.random(in: 5...100, using: &chance)
    cluster.broker(machine)?.setSlowness(machine.slowness)
    let duration = chance.milliseconds(500...5000)
    world.after(duration, nil) { [unowned cluster] in
      machine.slowness = 1
      cluster.broker(machine)?.setSlowness(1)
    }
    return "the disk of broker \(machine.id) is \(machine.slowness) times as slow for \(duration)"
  }

  private func fill(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    let isCoordinator = chance.chance(0.2)
    let disks = isCoordinator ? [cluster.coordinatorDisk] : machine.sortedDisks
    for disk in disks { disk.bytesMax = disk.usedBytes + Int.random(in: 0...2000, using: &chance) }
    let duration = chance.milliseconds(500...5000)
    world.after(duration, nil) {
      for disk in disks { disk.bytesMax = .max }
    }
    return "the disk of \(isCoordinator ? "the coordinator" : "broker \(machine.id)") is full for \(duration)"
  }

  private func flip(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    guard let process = cluster.broker(machine), let replica = process.sortedReplicas.randomElement(using: &chance)
    else { return nil }
    let disk = replica.storage.disk
    if chance.chance(0.2) {
      let indexes = disk.fileNames().compactMap { LogFile(name: $0) }.filter(\.isIndex)
      guard let file = indexes.randomElement(using: &chance), disk.flip(file, using: &chance) else { return nil }
      return "a bit flips in \(file) of broker \(machine.id)"
    }
    guard cluster.mayLose(replica.place, on: machine.id) else { return nil }
    if chance.chance(0.4) {
      // Batches from before the process began are read from the disk, not from memory.
      guard let batch = replica.storage.coldBatches.randomElement(using: &chance),
        disk.spoil(batch.bytes, at: batch.place, using: &chance)
      else { return nil }
      return "a bit flips in a batch of \(replica.place) at \(batch.place.offset) of broker \(machine.id)"
    }
    // Batches in memory are read from the disk only after a restart, so the broker is restarted.
    let batch = replica.storage.batches.randomElement(using: &chance)
    let startAfter = chance.milliseconds(20...1500)
    cluster.crash(machine, withPower: false, noticedAfter: nil, startAfter: startAfter)
    let killed = "broker \(machine.id) killed for \(startAfter)"
    if chance.chance(0.2), disk.flip(.manifest, using: &chance) {
      return "\(killed), and a bit flips in the manifest of \(replica.place)"
    }
    guard let batch, disk.spoil(batch.bytes, at: batch.place, using: &chance) else { return killed }
    return "\(killed), and a bit flips in a batch of \(replica.place) at \(batch.place.offset)"
  }

  private func replaceDisk(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    guard let folder = machine.folders.randomElement(using: &chance),
      folder.disks.keys.allSatisfy({ cluster.mayLose($0, on: machine.id) })
    else { return nil }
    let words = kill(machine, &chance)
    machine.replace(folder)
    return "\(words), and its disk \(folder.id) is replaced"
  }

  private func unmount(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    guard cluster.flush == .disk, machine.folders.count(where: \.isMounted) > 1,
      let folder = machine.folders.randomElement(using: &chance),
      folder.disks.keys.allSatisfy(cluster.isIntact)
    else { return nil }
    let words = kill(machine, &chance)
    folder.isMounted = false
    for disk in folder.disks.values { disk.mayBeOutdated = true }
    let duration = chance.milliseconds(1500...9000)
    world.after(duration, nil) { [unowned cluster] in cluster.mountAll(of: machine) }
    return "\(words), and lacks its disk \(folder.id) for \(duration)"
  }

  private func removeReplica(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String? {
    guard let folder = machine.folders.randomElement(using: &chance),
      let (place, _) = folder.sortedDisks.randomElement(using: &chance), cluster.mayLose(place, on: machine.id)
    else { return nil }
    let words = kill(machine, &chance)
    folder.disks[place] = nil
    return "\(words), and its files of \(place) vanish"
  }

  /// Kills a broker at once, for a short time.
  private func kill(_ machine: BrokerProcess.Machine, _ chance: inout Seeded) -> String {
    let startAfter = chance.milliseconds(20...1500)
    let noticedAfter = chance.chance(0.7) ? chance.milliseconds(1...100) : nil
    cluster.crash(machine, withPower: false, noticedAfter: noticedAfter, startAfter: startAfter)
    return "broker \(machine.id) is killed for \(startAfter)"
  }
}

extension LogFile {
  fileprivate var isIndex: Bool {
    switch self {
    case .offsetIndex, .timeIndex: true
    case .records, .manifest, .epochs: false
    }
  }
}
