internal import RecordBatch

/// A record read from a partition.
public struct ConsumedRecord: Hashable, Sendable {
  /// The topic.
  public let topic: String
  /// The partition.
  public let partition: Int32
  /// The record's offset in the partition.
  public let offset: Int64
  /// The time of the event, in milliseconds since 1970.
  public let timestamp: Int64
  /// The record's key; nil if it has none.
  public let key: [UInt8]?
  /// The record's value; nil for a tombstone, which deletes the key.
  public let value: [UInt8]?
  /// The record's headers, in order.
  public let headers: [Header]
  var ownership = Ownership()

  /// The assignment under which a group member has read the record. It plays no part in comparing records.
  struct Ownership: Hashable {
    var progress: PartitionProgress?
    /// The epoch of the leader that served the record.
    var leaderEpoch: Int32?

    static func == (_: Self, _: Self) -> Bool { true }
    func hash(into _: inout Hasher) {}
  }

  /// The value as text. Invalid UTF-8 is replaced.
  public var text: String? { value.map { String(decoding: $0, as: UTF8.self) } }
  /// The key as text. Invalid UTF-8 is replaced.
  public var keyText: String? { key.map { String(decoding: $0, as: UTF8.self) } }
}

/// A record that has not been copied, for high throughput. Its bytes are borrowed and must not be kept.
public struct LentRecord {
  /// The record's offset in the partition.
  public let offset: Int64
  /// The time of the event, in milliseconds since 1970.
  public let timestamp: Int64
  /// Where the record's parts are in `block`.
  let view: RecordView
  let block: UnsafeRawBufferPointer

  /// The record's key; nil if it has none.
  public var key: UnsafeRawBufferPointer? { view.key.map { .init(rebasing: block[$0]) } }
  /// The record's value; nil for a tombstone, which deletes the key.
  public var value: UnsafeRawBufferPointer? { view.value.map { .init(rebasing: block[$0]) } }

  /// The record's headers, in order.
  public var headers: [Header] {
    guard view.headersCount > 0 else { return [] }
    return view.headers(in: block).map { header in
      Header(String(decoding: block[header.key], as: UTF8.self), header.value.map { Array(block[$0]) })
    }
  }
}
