public import Model

/// Identifies a segment's files by the segment's first offset and the compaction that wrote them.
///
/// Compaction writes a segment to new files beside the old ones. The manifest says which are valid, so replacing it
/// swaps all of them at once.
public struct SegmentID: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// The first offset.
  public let base: Offset
  /// The number of the compaction that wrote the segment; 0 for an appended one. Never reused for the same `base`.
  public let cleaning: UInt32

  /// Creates the ID of the segment that starts at `base`.
  public init(_ base: Offset, cleaning: UInt32 = 0) {
    self.base = base
    self.cleaning = cleaning
  }

  /// Orders by offset, then by compaction.
  public static func < (left: SegmentID, right: SegmentID) -> Bool {
    (left.base, left.cleaning) < (right.base, right.cleaning)
  }

  /// The name of the segment's files, without the extension.
  public var description: String {
    let digits = base.rawValue.zeroPadded(to: 20)
    return cleaning == 0 ? digits : "\(digits)-\(cleaning)"
  }

  /// Parses a file name without its extension; nil if it is not a segment's.
  init?(name: Substring) {
    let parts = name.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts[0].utf8.count == 20, parts[0].utf8.allSatisfy({ (0x30...0x39).contains($0) }),
      let base = Int64(parts[0])
    else { return nil }
    self.base = Offset(base)
    guard parts.count == 2 else {
      cleaning = 0
      return
    }
    guard let cleaning = UInt32(parts[1]), cleaning > 0, String(cleaning) == parts[1] else { return nil }
    self.cleaning = cleaning
  }
}

/// A file in a partition's folder. Segment files are named after their first offset, as in Kafka.
public enum LogFile: Hashable, Sendable, CustomStringConvertible {
  /// The segment's record batches.
  case records(SegmentID)
  /// The index from offsets to positions in the segment.
  case offsetIndex(SegmentID)
  /// The index from timestamps to offsets.
  case timeIndex(SegmentID)
  /// The description of the log at its last checkpoint.
  case manifest
  /// The newest leader epochs, also those after the checkpoint.
  case epochs

  /// The file's name within the folder.
  public var name: String {
    switch self {
    case .records(let segment): "\(segment).log"
    case .offsetIndex(let segment): "\(segment).index"
    case .timeIndex(let segment): "\(segment).timeindex"
    case .manifest: "manifest"
    case .epochs: "epochs"
    }
  }

  /// Parses a file name; nil if it is not a log's file.
  public init?(name: String) {
    if let file = [Self.manifest, .epochs].first(where: { $0.name == name }) {
      self = file
      return
    }
    let parts = name.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    guard parts.count == 2, let segment = SegmentID(name: parts[0]) else { return nil }
    switch parts[1] {
    case "log": self = .records(segment)
    case "index": self = .offsetIndex(segment)
    case "timeindex": self = .timeIndex(segment)
    default: return nil
    }
  }

  /// The three files of a segment.
  public static func segment(_ id: SegmentID) -> [LogFile] { [.records(id), .offsetIndex(id), .timeIndex(id)] }

  /// The segment the file belongs to; nil for those of the whole log.
  public var segment: SegmentID? {
    switch self {
    case .records(let id), .offsetIndex(let id), .timeIndex(let id): id
    case .manifest, .epochs: nil
    }
  }

  /// The file's name.
  public var description: String { name }
}
