/// Chooses partitions for records without a key: sticks to one until its batch is full, then moves on
/// to the next. The first one is chosen at random, so that producers do not all write to the same.
///
/// This fills batches even when records arrive one by one, and spreads the load evenly. Taking partitions in turn also
/// saves a broker disk writes, because file systems store the metadata of neighbouring logs together.
///
/// A turn can be made longer, so that its batches share a request and a write to disk. It exceeds one batch by no more
/// than each partition has been offered on average, so that a new producer soon reaches them all.
struct StickyPartitioner {
  /// The partitions that have a leader, in ascending order; all partitions if none has one.
  private(set) var available: [Int32] = []
  /// The current partition's position in `available`.
  private var current: Int?
  /// The room in its open batch.
  private var bytesLeft = 0
  /// The room for further batches in its turn.
  private var turnBytesLeft = 0
  /// The room in all batches so far.
  private var totalBytes = 0
  /// The partition whose turn has ended, until the caller takes it. Its open batch gets no more of these records.
  var finished: Int32?

  /// Updates the list of available partitions.
  mutating func update(available: [Int32]) {
    current = current.flatMap { available.firstIndex(of: self.available[$0]) }
    self.available = available
  }

  /// The partition for a record of `bytes`, where a batch has room for `batchBytes` of them; nil if there are no partitions.
  /// `turnBytes` is evaluated only when a turn begins.
  mutating func partition(
    forBytes bytes: Int, batchBytes: Int, turnBytes: @autoclosure () -> Int,
    using generator: inout some RandomNumberGenerator
  ) -> Int32? {
    if let current, bytesLeft >= bytes {
      bytesLeft -= bytes
      return available[current]
    }
    guard !available.isEmpty else { return nil }
    let size = max(batchBytes, bytes)
    if current == nil || turnBytesLeft < size {
      if available.count > 1 { finished = current.map { available[$0] } }
      current = current.map { ($0 + 1) % available.count } ?? Int.random(in: available.indices, using: &generator)
      turnBytesLeft = min(turnBytes(), size + totalBytes / available.count)
    }
    turnBytesLeft -= size
    totalBytes += size
    bytesLeft = size - bytes
    return current.map { available[$0] }
  }

  /// Takes back the last choice, as its record was refused. Otherwise every attempt would leave a batch emptier.
  mutating func giveBack(bytes: Int) { bytesLeft += bytes }
}
