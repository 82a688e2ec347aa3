internal import Messages
internal import Transport

/// Reads all partitions that one call wants from another broker, in one call to that broker. Belongs to the call's loop.
protocol ReadRelay: AnyObject {
  /// True while sources can be added.
  var takesMore: Bool { get }
  func add(_ source: RemoteSource)
  /// Without sources, the call to the other broker is cancelled.
  func remove(_ source: RemoteSource)
  /// The caller waits for the source's next answer.
  func isAwaited(_ source: RemoteSource)
  /// A source no longer holds this answer.
  func passedOn(_ answer: RelayedAnswer)
}

/// Another broker's answer for one partition. Its plain records stay encoded, and are not part of the response.
typealias RelayedAnswer = (response: NewswireV1.ConsumeResponse, records: PackedRecords)

/// The relays of one call, by the broker that they read from.
struct ReadRelays {
  private struct Key: Hashable {
    let channel: ObjectIdentifier
    let rack: String
  }

  private var relays: [Key: any ReadRelay] = [:]

  /// The relay to add a source to, from `make` if there is none.
  mutating func relay(over channel: Channel, _ readOptions: ReadOptions, make: () -> any ReadRelay) -> any ReadRelay {
    let key = Key(channel: ObjectIdentifier(channel), rack: readOptions.rack)
    if let relay = relays[key], relay.takesMore { return relay }
    let relay = make()
    relays[key] = relay
    return relay
  }
}
