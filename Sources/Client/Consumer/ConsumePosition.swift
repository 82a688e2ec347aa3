/// Where to start reading a partition.
public enum StartPosition: Hashable, Sendable {
  /// At the first record still in the log.
  case beginning
  /// After the last record: only new records are read.
  case end
  /// At this offset.
  case offset(Int64)
  /// At the first record with this timestamp or a later one, in milliseconds since 1970.
  case timestamp(Int64)
}

/// What to do when there is no stored offset, or when the offset is outside the log.
///
/// If an unclean election has replaced records that were read, all but `fail` continue at the first new one.
public enum ResetPolicy: Hashable, Sendable {
  /// Continue at the first record still in the log.
  case earliest
  /// Continue after the last record. If records were deleted before they could be read, continue at the first one left
  /// instead.
  case latest
  /// Stop with `OFFSET_OUT_OF_RANGE`.
  case fail
}
