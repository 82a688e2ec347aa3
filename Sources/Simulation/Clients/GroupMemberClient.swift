import ClusterMetadata
import Group
import Model
import Partition
import RecordBatch

/// A group member that reads its assigned partitions and commits its offsets. Every second one is static.
///
/// It does not wait for its commits, so they overtake each other and its heartbeats.
final class GroupMemberClient: Process {
  private let world: World
  private let group: GroupID
  private let topic: TopicName
  private let instanceID: InstanceID?
  private var lives = 0
  private var member: MemberID
  private var epoch: MemberEpoch?
  /// The partitions that it reads, with the next offset; nil until the starting offset is known.
  private var positions: [TopicPartition: Offset?] = [:]
  /// The highest offsets that it has tried to commit. It never reads from before them again.
  private var offered: [TopicPartition: Offset] = [:]
  private var commitNumber: Int64 = 0
  private var owner: GroupShardOwner?
  /// The latest ownership that it has heard of. It never goes back to an earlier one.
  private var shardEpoch = ShardEpoch(0)
  private var leaders: [TopicPartition: BrokerID] = [:]
  /// Why its latest call to the group's coordinator has failed; nil if it has not.
  private(set) var lastFailure: String?

  init(_ index: Int, group: GroupID, topic: TopicName, in world: World) throws(Refusal) {
    self.world = world
    self.group = group
    self.topic = topic
    instanceID = index.isMultiple(of: 2) ? nil : try InstanceID("instance-\(index)")
    member = try MemberID("member-\(index)-0")
    super.init(address: .client(index))
    world.add(self)
    beat()
    read()
  }

  /// The next offset that it will read.
  func position(_ place: TopicPartition) -> Offset? { positions[place] ?? nil }

  /// Restarts the member with no memory of its previous state. If it `leaves`, it tries once to tell the group.
  func startAgain(leaves: Bool) {
    guard let next = try? MemberID("member-\(address.number)-\(lives + 1)") else { return }
    rejoin()
    if leaves { call(.heartbeat(heartbeat(instanceID == nil ? .leave : .leaveTemporarily))) { _ in } }
    lives += 1
    (member, offered, commitNumber) = (next, [:], 0)
  }

  private func rejoin() {
    for place in positions.keys.sorted() { world.groupChecker.ended(group, member, place) }
    positions = [:]
    epoch = nil
  }

  // MARK: Calls

  /// Calls the group's coordinator. `completion` gets nil if that fails, or if the member has started again meanwhile.
  private func call(_ request: GroupRequest, completion: @escaping (GroupReply?) -> Void) {
    world.count(.operations)
    guard let owner, let id = owner.owner else { return findOwner { completion(nil) } }
    world.call(from: self, to: .groupCoordinator(id), timeout: .seconds(1)) { [group] process, reply in
      // A new owner does not know the numbers of earlier commits (docs/limits.md), so no call outlives an ownership.
      guard let node = process as? GroupCoordinatorProcess,
        let index = node.image.groupShard(of: group.description)?.shard, let shard = node.shard(index),
        shard.epoch == owner.epoch
      else {
        return reply(Result<GroupReply, Refusal>.failure(Refusal(.notGroupCoordinator, "not the owner")))
      }
      shard.submit(request, reply)
    } completion: { [self, life = lives] answer in
      guard life == lives else { return completion(nil) }
      switch answer {
      case nil: (self.owner, lastFailure) = (nil, "no answer came")
      case .failure(let refusal)?:
        lastFailure = refusal.message
        if refusal.reason == .notGroupCoordinator { self.owner = nil }
        if case .heartbeat = request, [.unknownMemberID, .fencedMemberEpoch].contains(refusal.reason) { rejoin() }
      case .success?: lastFailure = nil
      }
      completion(try? answer?.get())
    }
  }

  private func findOwner(then: @escaping () -> Void) {
    world.call(from: self, to: .coordinator, timeout: .milliseconds(500)) { [group] process, reply in
      reply((process as? CoordinatorProcess)?.image.groupShard(of: group.description)?.owner)
    } completion: { [self] (answer: GroupShardOwner??) in
      if let found = answer ?? nil, found.epoch >= shardEpoch { (owner, shardEpoch) = (found, found.epoch) }
      then()
    }
  }

  // MARK: Heartbeats

  private func heartbeat(_ step: GroupHeartbeat.Step) -> GroupHeartbeat {
    GroupHeartbeat(
      group: group, member: member, instanceID: instanceID, step: step, subscription: step == .join ? [topic] : nil,
      owned: Set(positions.keys), wait: world.chance(0.5) ? .milliseconds(500) : .zero)
  }

  private func beat() {
    world.after(world.milliseconds(50...500), self) { [self] in
      call(.heartbeat(heartbeat(epoch.map { .stay($0) } ?? .join))) { [self] reply in
        guard case .heartbeat(let reply)? = reply, let epoch = reply.epoch else { return beat() }
        if self.epoch == nil { world.count(.membersJoined) }
        self.epoch = epoch
        take(reply.assignment, in: epoch)
        fetchOffsets(in: epoch) { [self] in beat() }
      }
    }
  }

  private func take(_ assignment: [TopicPartition], in epoch: MemberEpoch) {
    // Its last commit may arrive before or after the heartbeat that gives the partitions up.
    if !positions.keys.allSatisfy(assignment.contains) { commit() }
    for place in positions.keys.sorted() where !assignment.contains(place) {
      positions[place] = nil
      world.groupChecker.ended(group, member, place)
    }
    for place in assignment {
      world.groupChecker.began(group, member, epoch, place)
      if positions[place] == nil { positions[place] = .some(nil) }
    }
  }

  // MARK: Offsets

  /// Finds out where to start in the partitions that are new to it.
  private func fetchOffsets(in epoch: MemberEpoch, then: @escaping () -> Void) {
    let places = positions.filter { $0.value == nil }.keys.sorted()
    guard !places.isEmpty else { return then() }
    let least = places.map { world.groupChecker.least(group, $0) }
    let request = FetchOffsets(group: group, member: .init(id: member, epoch: epoch), places: places)
    call(.fetchOffsets(request)) { [self] reply in
      defer { then() }
      guard case .offsets(let offsets)? = reply else { return }
      for (fetched, least) in zip(offsets, least) {
        world.groupChecker.fetched(group, fetched.place, fetched.committed?.offset, least: least)
        positions[fetched.place] = max(fetched.committed?.offset ?? .zero, offered[fetched.place] ?? .zero)
      }
    }
  }

  private func commit() {
    let offsets = positions.compactMap { place, position in
      position.flatMap { $0 > offered[place] ?? .zero ? CommitOffsets.Commit(place: place, offset: $0) : nil }
    }.sorted { $0.place < $1.place }
    guard let epoch, !offsets.isEmpty else { return }
    commitNumber += 1
    for commit in offsets { offered[commit.place] = commit.offset }
    let request = CommitOffsets(
      group: group, member: .init(id: member, epoch: epoch), offsets: offsets, number: commitNumber)
    call(.commitOffsets(request)) { [self] reply in
      guard case .offsetsCommitted(let refusals)? = reply else { return }
      for (commit, refusal) in zip(offsets, refusals) where refusal == nil {
        world.groupChecker.committed(group, commit.place, commit.offset)
      }
    }
  }

  // MARK: Reading

  private func read() {
    world.after(world.milliseconds(20...200), self) { [self] in
      for place in positions.keys.sorted() {
        if let position = position(place) { fetch(place, from: position) }
      }
      if world.chance(0.4) { commit() }
      read()
    }
  }

  private func fetch(_ place: TopicPartition, from position: Offset) {
    guard let leader = leaders[place] else { return findLeader(of: place) }
    world.count(.operations)
    world.call(from: self, to: place, on: leader, timeout: .milliseconds(800)) { replica, reply in
      reply(replica.read(from: position).map { $0.batches.last?.header.nextOffset ?? position })
    } completion: { [self] (answer: Result<Offset, Refusal>?) in
      switch answer {
      case .success(let next)?:
        if let known = self.position(place) { positions[place] = max(known, next) }
      case .failure(let refusal)? where refusal.reason == .offsetOutOfRange:
        world.violate(
          "ReadsAreCommitted", place, "a member at \(position) was told that it is out of range: \(refusal.message)")
      case .failure, nil: findLeader(of: place)
      }
    }
  }

  private func findLeader(of place: TopicPartition) {
    world.findLeader(of: place, for: self) { [self] in leaders[place] = $0 }
  }
}
