internal import ClusterMetadata
internal import Group
internal import Messages
internal import Model
internal import Node
internal import Runtime
internal import Transport

extension GroupCalls {
  private static let pageSizeMax = 1000
  /// The metadata key with which one group coordinator tells another its `ownership`.
  private static let ownershipKey = "newswire-shard-epochs"

  /// `ListGroups`: returns one page of all groups in the cluster. Each group coordinator is asked for its own.
  func listGroups(_ request: API.ListGroupsRequest, _ context: CallContext) async throws -> API.ListGroupsResponse {
    let limit = try pageSize(request.pageSize, max: Self.pageSizeMax)
    let states = Set(try request.states.compactMap(state))
    let question = ListGroups(
      states: request.states.contains(.unspecified) ? [] : states, prefix: request.prefix,
      after: request.pageToken.isEmpty ? nil : try GroupID(request.pageToken), limit: limit + 1)
    if context.callingNode?.role == .groupCoordinator {
      let image = view.image
      // Otherwise, each of the two might leave a shard to the other.
      if let theirs = context.metadata(Self.ownershipKey), theirs != ownership(in: image) {
        throw Refusal(.notGroupCoordinator, "the owners of shards are changing")
      }
      return page(try await ownGroups(question, in: image), limit)
    }
    return try await routing.route(
      context, responsible: { () throws(Refusal) in .here },
      local: {
        let image = view.image
        return page(try await allGroups(question, request, in: image, context), limit)
      },
      remote: { _, _ in throw Refusal(.internal, "every group coordinator can list groups") })
  }

  /// Changes whenever a shard gets another owner.
  private func ownership(in image: MetadataImage) -> String {
    String(image.groupShards.reduce(0) { $0 &+ Int($1.epoch.rawValue) })
  }

  private func page(_ groups: [API.GroupListing], _ limit: Int) -> API.ListGroupsResponse {
    let groups = groups.sorted { $0.group.compareBytes(with: $1.group) < 0 }
    let page = groups.prefix(limit)
    return API.ListGroupsResponse(
      groups: Array(page), nextPageToken: groups.count > limit ? page.last?.group ?? "" : "")
  }

  /// The first groups of every shard owner. Throws if a shard has no owner, because the list would be incomplete.
  private func allGroups(
    _ question: ListGroups, _ request: API.ListGroupsRequest, in image: MetadataImage, _ context: CallContext
  ) async throws -> [API.GroupListing] {
    var owners: Set<GroupCoordinatorID> = []
    for (shard, state) in image.groupShards.enumerated() {
      guard let owner = state.owner else {
        throw Refusal(.coordinatorNotAvailable, "no group coordinator owns shard \(shard) at the moment")
      }
      owners.insert(owner)
    }
    var groups = try await ownGroups(question, in: image)
    try await withThrowingTaskGroup(of: [API.GroupListing].self) { tasks in
      for owner in owners where owner.rawValue != name.number {
        tasks.addTask { try await self.groups(of: owner, request, limit: question.limit, in: image, context) }
      }
      for try await part in tasks { groups += part }
    }
    return groups
  }

  /// The groups in another group coordinator's shards. Fetches as many pages as `limit` needs.
  private func groups(
    of owner: GroupCoordinatorID, _ request: API.ListGroupsRequest, limit: Int, in image: MetadataImage,
    _ context: CallContext
  ) async throws -> [API.GroupListing] {
    guard let address = image.groupCoordinator(owner)?.registration.listeners.first else {
      throw Refusal(.coordinatorNotAvailable, "group coordinator \(owner) has no address")
    }
    let channel = channels.channel(to: address, on: context.loop)
    var options = CallOptions(timeout: context.deadline.map(timeLeft) ?? .seconds(10))
    options.metadata.add(Self.ownershipKey, ownership(in: image))
    var request = request
    var groups: [API.GroupListing] = []
    repeat {
      let response = try await answer { [request, options] in
        try await channel.unary(API.GroupCoordinator.listGroups, request, options: options)
      }
      groups += response.groups
      request.pageToken = response.nextPageToken
    } while !request.pageToken.isEmpty && groups.count < limit
    return groups
  }

  /// The groups in this node's own shards. All of them must have been loaded.
  private func ownGroups(_ question: ListGroups, in image: MetadataImage) async throws -> [API.GroupListing] {
    var groups: [GroupListing] = []
    for (number, state) in try image.unlessEmpty().groupShards.enumerated() where state.owner?.rawValue == name.number {
      guard let shard = shards.shard(PartitionIndex(Int32(number))) else {
        throw Refusal(.notGroupCoordinator, "the owner of shard \(number) is changing")
      }
      guard case .groups(let listed) = try await ask(.listGroups(question), shard) else { preconditionFailure() }
      groups += listed
    }
    return groups.map {
      API.GroupListing(group: $0.id.description, state: wire($0.state), memberCount: Int32($0.memberCount))
    }
  }

  private func state(_ state: API.GroupState) throws(Refusal) -> ConsumerGroup.State? {
    switch state {
    case .unspecified: nil
    case .empty: .empty
    case .reconciling: .reconciling
    case .stable: .stable
    default: throw Refusal(.invalidRequest, "there is no group state \(state.rawValue)", field: "states")
    }
  }
}
