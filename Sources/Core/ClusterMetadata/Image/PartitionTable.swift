public import Model

/// The states of a topic's partitions, by index.
///
/// They are kept in chunks, which a copy shares until it changes them. So neither a change nor finding it again takes a
/// pass over all partitions.
public struct PartitionTable: RandomAccessCollection, Hashable, Sendable {
  private static var chunkSize: Int { 128 }

  private(set) var chunks: [[PartitionState]] = []
  /// The number of partitions.
  public private(set) var endIndex = 0

  /// Always zero.
  public var startIndex: Int { 0 }

  /// The state of the partition with this index.
  public internal(set) subscript(index: Int) -> PartitionState {
    // Not `_read`, which allocates when it is called from another module.
    get { chunks[index / Self.chunkSize][index % Self.chunkSize] }
    set { chunks[index / Self.chunkSize][index % Self.chunkSize] = newValue }
  }

  /// The leader of the partition with this index, without a copy of its state.
  public func leader(at index: Int) -> BrokerID? { chunks[index / Self.chunkSize][index % Self.chunkSize].leader }

  mutating func append(_ state: PartitionState) {
    if endIndex.isMultiple(of: Self.chunkSize) {
      chunks.append([state])
    } else {
      chunks[chunks.count - 1].append(state)
    }
    endIndex += 1
  }

  /// The indices of the partitions that `earlier` lacks or has in another state, in order.
  func changedIndices(since earlier: PartitionTable) -> [Int] {
    // Arrays that share their storage are compared at once.
    chunks.indices.filter { $0 >= earlier.chunks.count || chunks[$0] != earlier.chunks[$0] }.flatMap { number in
      let first = number * Self.chunkSize
      return (first..<first + chunks[number].count).filter { $0 >= earlier.count || self[$0] != earlier[$0] }
    }
  }
}
