public import ClusterMetadata
public import Configuration
public import Model
public import Observability
public import Runtime
public import Transport

/// What a process provides to its service: identity, settings, event loops, certificates, logging and metrics.
public struct NodeEnvironment: Sendable {
  /// The node's name, the same as in its certificate.
  public let name: NodeName
  /// The operator's settings.
  public let configuration: Configuration
  /// The process's event loops. Services spread their partitions, shards and calls over them.
  public let loops: EventLoopGroup
  /// TLS for channels to other nodes.
  public let clientTLS: TLSContext
  /// The process's log.
  public let logger: Logger
  /// The metrics exposed at `/metrics`.
  public let metrics: Metrics
  /// The status served by `grpc.health.v1`.
  public let health: HealthService
  /// The cluster's metadata, as far as this node knows it.
  public let view: MetadataView
  /// Shuts the process down in order, with exit status 1, because it can no longer do its work.
  public let fail: @Sendable (any Error) -> Void

  /// The receive budget. Each loop lets in a request before it learns that memory is short, and the last quarter must
  /// hold them all.
  public var receivedBytesMax: Int {
    configuration[NodeKeys.receivedBytesMax] ?? max(128, 16 * loops.loops.count) << 20
  }
}

/// Describes one kind of service to the process that runs it.
public struct NodeKind: Sendable {
  /// The role named in the certificate.
  public let role: NodeRole
  /// The summary shown by `--help`.
  public let summary: String
  /// The service's own configuration keys, in addition to those of every node.
  public let settings: [any ConfigurationSetting]
  /// The default port.
  public let port: Int
  /// The default port for metrics.
  public let metricsPort: Int
  /// True if the service has to be configured with the coordinators' addresses.
  public let needsCoordinators: Bool
  /// The public services, as named in `grpc.health.v1`.
  public let services: [String]
  /// The services that only nodes of certain roles may call.
  public let internalServices: [String: Set<NodeRole>]
  /// Checks what no key shows on its own, such as values that exclude each other.
  public let check: @Sendable (Configuration) throws(ConfigurationError) -> Void
  /// Creates the service and opens its files. Nothing is listening yet.
  public let make: @Sendable (NodeEnvironment) async throws -> any NodeService

  /// Describes a kind of service.
  public init(
    role: NodeRole, summary: String, settings: [any ConfigurationSetting], port: Int, metricsPort: Int,
    needsCoordinators: Bool, services: [String], internalServices: [String: Set<NodeRole>],
    check: @escaping @Sendable (Configuration) throws(ConfigurationError) -> Void = { _ in },
    make: @escaping @Sendable (NodeEnvironment) async throws -> any NodeService
  ) {
    self.role = role
    self.summary = summary
    self.settings = settings
    self.port = port
    self.metricsPort = metricsPort
    self.needsCoordinators = needsCoordinators
    self.services = services
    self.internalServices = internalServices
    self.check = check
    self.make = make
  }
}

/// The service that runs inside a node's process. The process calls these methods in the order of their declaration.
///
/// Every service stops in the same way: no new connections, `leave`, GOAWAY and the end of calls, `stop`.
public protocol NodeService: Sendable {
  /// Registers the calls offered on one listener.
  func register(on router: inout Router, listener: String)
  /// Starts the service. The node is already reachable at `listeners`.
  func start(listeners: [ListenerAddress]) async throws
  /// Hands work over to other nodes while calls still come in. The process bounds the time.
  func leave() async
  /// Stops the service. No more calls come in.
  func stop() async
  /// How long `stop` may take before the process gives up on it, as a disk may hang.
  var closeMax: Duration { get }
  /// What keeps the running service from doing its work, in words for `/healthz`; empty if nothing does.
  var ailments: [String] { get }
}

extension NodeService {
  /// Enough for a few files.
  public var closeMax: Duration { .seconds(10) }
  /// None: most services end when they cannot work.
  public var ailments: [String] { [] }
}
