public import ClusterMetadata
internal import Model
public import Runtime
internal import Synchronization
public import Transport

/// A node's channels to other nodes, one per address and event loop. Created on demand.
public final class NodeChannels: Sendable {
  private struct Key: Hashable {
    let host: String
    let port: UInt16
  }

  /// Beyond this number for a loop, channels are closed to make room. Addresses rarely change, so few clusters get
  /// there.
  private static let channelsMax = 1024

  private let tls: TLSContext
  private let options: ChannelOptions
  private let channels = Mutex<[ObjectIdentifier: [Key: Channel]]>([:])

  /// Creates channels that use the certificate of `tls`.
  public init(tls: TLSContext) {
    self.tls = tls
    var options = Self.options
    // Compaction can enlarge a batch, at worst to the 64 MiB of its records, and readers get it through any broker.
    options.messageBytesMax = 65 << 20
    self.options = options
  }

  /// Options for calls between nodes: reconnect quickly, and detect a dead peer within seconds.
  public static var options: ChannelOptions {
    var options = ChannelOptions()
    options.connectTimeout = .seconds(3)
    options.backoff = Backoff(initial: .milliseconds(50), max: .seconds(2))
    options.keepaliveInterval = .seconds(5)
    options.keepaliveTimeout = .seconds(5)
    // One channel may serve hundreds of slow readers, each of which can fill its window.
    options.streamWindowBytes = 512 << 10
    return options
  }

  /// The channel from `loop` to an address.
  public func channel(to address: ListenerAddress, on loop: EventLoop) -> Channel {
    let (key, owner) = (Key(host: address.host, port: address.port), ObjectIdentifier(loop))
    return channels.withLock { channels in
      if let channel = channels[owner]?[key] { return channel }
      if channels[owner]?.count == Self.channelsMax, let old = channels[owner]?.first {
        channels[owner]?[old.key] = nil
        old.value.close()
      }
      let channel = Channel(host: address.host, port: Int(address.port), tls: tls, loop: loop, options: options)
      channels[owner, default: [:]][key] = channel
      return channel
    }
  }

  /// Closes all channels.
  public func close() {
    let all = channels.withLock { channels in
      defer { channels = [:] }
      return channels.values.flatMap(\.values)
    }
    for channel in all { channel.close() }
  }
}
