extension NewswireV1.ConsumeResponse {
  /// The leader epoch to name when reading on at `nextOffset`. With it, the next replica can tell if an unclean election
  /// has lost what was read. Nil beyond the high watermark, where the leader vouches for nothing.
  public var epochToResumeWith: Int32? { nextOffset <= highWatermark ? leaderEpoch : nil }
}
