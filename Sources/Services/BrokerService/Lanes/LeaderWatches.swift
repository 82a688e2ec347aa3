internal import ClusterMetadata
internal import Model

/// Callbacks for calls that must move when another broker becomes responsible for their partition. Belongs to one loop.
final class LeaderWatches {
  private struct Watch {
    let isTrue: (MetadataImage) -> Bool
    let body: () -> Void
  }

  private var watches: [Int: Watch] = [:]
  private var next = 0

  /// Calls `body` once, on the first metadata for which `isTrue` is false. Pass the result to `stop` to cancel.
  func watch(while isTrue: @escaping (MetadataImage) -> Bool, _ body: @escaping () -> Void) -> Int {
    next += 1
    watches[next] = Watch(isTrue: isTrue, body: body)
    return next
  }

  func stop(_ watch: Int) { watches[watch] = nil }

  /// Checks all watches against new metadata.
  func changed(to image: MetadataImage) {
    let over = watches.filter { !$0.value.isTrue(image) }
    for (id, watch) in over.sorted(by: { $0.key < $1.key }) {
      watches[id] = nil
      watch.body()
    }
  }
}
