internal import ClusterMetadata
internal import Model

/// Assembles metadata from the messages of a feed, and decides when it may be seen.
///
/// Records that were written together become visible together, even if they arrive in several messages: a topic appears
/// with all of its partitions or not at all. And nothing is visible before everything committed when the feed was
/// joined has arrived. So a starting node says that it does not know yet, instead of denying that an existing topic
/// exists.
struct MetadataAssembler {
  /// The position of a message within a snapshot.
  struct Part {
    let isFirst: Bool
    let isLast: Bool
  }

  /// Everything received so far, including what may not be seen yet.
  private(set) var image: MetadataImage
  private var snapshot: [MetadataRecord] = []
  /// The next offset at which the image is consistent and may be seen.
  private var goal: MetadataOffset?

  init(_ image: MetadataImage) { self.image = image }

  /// Applies the next records. `committed` is the end of the committed metadata when they were sent. Returns the newest
  /// image that may be seen, or nil if there is no new one.
  mutating func take(_ records: [MetadataRecord], committed: MetadataOffset) -> MetadataImage? {
    guard !records.isEmpty else { return nil }
    var seen: MetadataImage?
    for record in records {
      if goal.map({ $0 <= image.endOffset }) ?? true { goal = committed }
      image.apply(record, at: image.endOffset)
      if image.endOffset == goal { seen = image }
    }
    return committed < image.endOffset ? image : seen
  }

  /// Adds a part of a snapshot. Returns the image once the snapshot is complete.
  mutating func take(snapshot records: [MetadataRecord], _ part: Part, endOffset: MetadataOffset) -> MetadataImage? {
    if part.isFirst { snapshot = [] }
    snapshot += records
    guard part.isLast else { return nil }
    image = MetadataImage(snapshot: snapshot, endOffset: endOffset)
    snapshot = []
    goal = nil
    return image
  }
}
