public import RecordBatch

/// Why data cannot be compressed or decompressed.
public struct CompressionError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The kind of failure.
  public enum Reason: Hashable, Sendable {
    /// The data is not valid for the codec.
    case corrupt(String)
    /// The output would exceed this many bytes.
    case exceedsLimit(Int)
    /// There is not enough memory.
    case outOfMemory
  }

  /// The codec that failed.
  public let codec: CompressionCodec
  /// The kind of failure.
  public let reason: Reason

  /// A description for people.
  public var description: String {
    switch reason {
    case .corrupt(let detail): "not valid \(codec): \(detail)"
    case .exceedsLimit(let limit): "over \(limit) bytes come out of \(codec)"
    case .outOfMemory: "no memory for \(codec)"
    }
  }
}

extension RecordBatchError {
  /// What a failure to decompress means for the batch.
  public init(_ error: CompressionError) {
    self = error.reason == .outOfMemory ? .outOfMemory(error.codec) : .decompressionFailed(error.description)
  }
}
