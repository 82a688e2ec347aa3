/// How much memory one loop may keep for readers.
///
/// The more loops, the fewer partitions each has. So they divide what two would get, down to what one reader needs.
struct ReadersShare {
  /// For the latest batches of its logs.
  let tailBytes: Int
  /// How many `ReadBuffers` it has for new records.
  let newBuffers: Int
  /// The same for old records.
  let oldBuffers: Int

  init(loopCount: Int) {
    func share(of whole: Int, atLeast least: Int) -> Int { max(2 * whole / max(loopCount, 2), least) }
    tailBytes = share(of: 16 << 20, atLeast: 4 << 20)
    newBuffers = share(of: 4, atLeast: 2)
    oldBuffers = share(of: 6, atLeast: 2)
  }
}
