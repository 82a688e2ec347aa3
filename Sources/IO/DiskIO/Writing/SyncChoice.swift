/// Chooses between syncing the files of many logs one by one and syncing the whole disk, by what took less time
/// recently.
///
/// A sync of the whole disk costs about as much as that of one file, unless others write much to the same disk. The
/// estimate for the method not used decays slowly, so that it is tried again occasionally.
struct SyncChoice {
  /// About how many files a disk writes back together in the time that it takes to sync one.
  private static let writeBacksPerSync = 5
  /// The most files synced one by one to avoid flushing others, which the kernel may have written back already.
  private static let filesApartMax = 16

  /// The estimated time for one file.
  private(set) var single = Duration.microseconds(200)
  /// The estimated time for the whole disk.
  private(set) var whole = Duration.microseconds(400)

  /// True if this many files should be synced together, although that writes back some `others` too, which could wait.
  func isTogether(_ files: Int, besides others: Int = 0) -> Bool {
    let files = files - min(others / Self.writeBacksPerSync, Self.filesApartMax)
    return files > 1 && whole < single * files
  }

  /// Updates the estimates after a sync.
  mutating func took(_ time: Duration, files: Int, together: Bool) {
    if together {
      whole = (whole * 3 + time) / 4
      single -= single / 256
    } else {
      single = (single * 3 + time / max(files, 1)) / 4
      whole -= whole / 256
    }
  }
}
