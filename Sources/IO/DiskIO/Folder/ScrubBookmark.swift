public import Model
internal import RecordBatch
public import SegmentedLog

/// Where a scrub continues after a restart.
public struct ScrubBookmark: Hashable, Sendable {
  /// The replica that is being read, or is next.
  public let place: TopicPartition
  /// Its records before this offset have been read.
  public let offset: Offset

  /// Marks `offset` in the log of `place`.
  public init(_ place: TopicPartition, at offset: Offset) { (self.place, self.offset) = (place, offset) }
}

extension LogFolder {
  private static let bookmarksName = "scrub"
  private static let bookmarksKind: UInt32 = 0x4e57_5342

  /// The bookmarks that were last kept here. They only save work, so a file that cannot be read counts as empty.
  public func scrubBookmarks() -> [ScrubBookmark] { (try? readBookmarks()) ?? [] }

  /// Replaces the bookmarks. Each takes its topic (16 bytes), partition (i32) and offset (i64), big-endian.
  public func keep(_ bookmarks: [ScrubBookmark]) throws(LogFailure) {
    var body: [UInt8] = []
    for bookmark in bookmarks {
      bookmark.place.append(to: &body)
      body.appendBigEndian(bookmark.offset.rawValue)
    }
    let sealed = SealedFile.seal(kind: Self.bookmarksKind, version: 1, body: body)
    try SystemCalls.replace(Self.bookmarksName, in: path, with: sealed)
  }

  private func readBookmarks() throws(LogFailure) -> [ScrubBookmark] {
    let name = "\(path)/\(Self.bookmarksName)"
    guard let bytes = try SystemCalls.contents(name, bytesMax: 1 << 20) else { return [] }
    let (_, body) = try SealedFile.open(bytes, kind: Self.bookmarksKind, versionMax: 1, name: name)
    var reader = BodyReader(body, name: name)
    var bookmarks: [ScrubBookmark] = []
    for _ in 0..<body.count / (TopicPartition.encodedBytes + MemoryLayout<Int64>.size) {
      let place = try TopicPartition(from: &reader)
      bookmarks.append(ScrubBookmark(place, at: Offset(try reader.number(Int64.self))))
    }
    return bookmarks
  }
}
