internal import ClusterMetadata
internal import Configuration
internal import Glibc
internal import Messages
internal import Model
internal import Observability
internal import Runtime
internal import Synchronization
internal import Transport

/// A running node, from opening its first file to closing its last.
struct RunningNode: Sendable {
  enum Wish: Sendable {
    case stop
    case reloadCertificates
    case giveUp(String)
  }

  /// Extra time after the grace period for servers to break off the remaining calls.
  private static let lastWords = Duration.seconds(1)
  /// Warn, once a day, when a certificate has less than this long to live.
  private static let renewalTime = Duration.seconds(30 * 86_400)
  /// The time for handing over to other nodes, however short the grace for running calls is.
  private static let leaveMin = Duration.seconds(3)

  /// The environment passed to the service.
  let environment: NodeEnvironment
  private let service: any NodeService
  private let servers: [Server]
  private let serverTLS: TLSContext
  private let metricsServer: MetricsServer
  private let wishes: AsyncStream<Wish>
  private let wish: AsyncStream<Wish>.Continuation

  init(
    _ kind: NodeKind, _ configuration: Configuration, _ listenersKey: ConfigurationRecords,
    _ metricsKey: ConfigurationKey<Endpoint>, _ logger: Logger
  ) async throws {
    let (wishes, wish) = AsyncStream<Wish>.makeStream(bufferingPolicy: .bufferingNewest(16))
    self.wishes = wishes
    self.wish = wish
    let name = try NodeKeys.name(configuration, kind.role)
    let settings = try NodeKeys.listeners(configuration, listenersKey)
    let tls = Self.tls(configuration, name, settings)
    serverTLS = try TLSContext(.server, tls)
    let loopCount = configuration.value(NodeKeys.loops)
    let loops = try EventLoopGroup(count: loopCount == 0 ? EventLoopGroup.usualCount() : loopCount, name: "loop")
    environment = NodeEnvironment(
      name: name, configuration: configuration, loops: loops, clientTLS: try TLSContext(.client, tls), logger: logger,
      metrics: Metrics(), health: HealthService(services: kind.services), view: MetadataView(),
      fail: { wish.yield(.giveUp("\($0)")) })

    await Self.installSignalHandlers(on: loops.loops[0], wish, logger)
    let figures = NodeMetrics(environment, serverTLS: serverTLS)
    service = try await kind.make(environment)
    let metadataCalls = MetadataCalls(view: environment.view)
    var servers: [Server] = []
    var advertised: [ListenerAddress] = []
    for listener in settings {
      let server = Server(
        group: loops, tls: serverTLS, options: Self.options(environment),
        router: Self.router(environment, kind, service, metadataCalls, listener.name, figures),
        report: Self.report(logger, figures))
      let bound = try await server.listen(listener.bind)
      servers.append(server)
      advertised.append(Self.advertised(listener, bound))
      logger.info(
        "listening", ["listener": "\(listener.name)", "address": "\(bound)", "aes_gcm": "\(TLSContext.cipherLibrary)"])
    }
    self.servers = servers
    let metrics = try NodeKeys.address(configuration.value(metricsKey), of: metricsKey, in: configuration)
    metricsServer = try MetricsServer(
      host: metrics.host, port: metrics.port, metrics: environment.metrics,
      ailments: { [environment, service, serverTLS] in
        (environment.health.isServing ? [] : ["the node is not ready yet"])
          + (Self.hasExpired(serverTLS) ? ["the node's certificate or its authority has expired"] : [])
          + service.ailments
      })
    try await service.start(listeners: advertised)
    ServiceManager.ready()
    logger.info("ready", ["name": "\(name)"])
    watchCertificates()
    if kind.role != .coordinator { checkHosts(of: advertised) }
  }

  /// Returns once the handlers are in place, so that no signal ends a process that has opened its files.
  private static func installSignalHandlers(
    on loop: EventLoop, _ wish: AsyncStream<Wish>.Continuation, _ logger: Logger
  ) async {
    await withTaskExecutorPreference(loop) {
      for (number, name) in [(SIGTERM, "SIGTERM"), (SIGINT, "SIGINT")] {
        loop.onSignal(number) {
          // A node that is starting finishes that first.
          logger.info("stopping", ["signal": "\(name)"])
          wish.yield(.stop)
        }
      }
      loop.onSignal(SIGHUP) { wish.yield(.reloadCertificates) }
    }
  }

  private static func hasExpired(_ tls: TLSContext) -> Bool { tls.validityLeft.map { $0 <= .zero } ?? false }

  /// Warns before certificates expire. Existing connections survive that, but new ones fail one by one.
  private func watchCertificates() {
    let (loop, tls, logger) = (environment.loops.loops[0], serverTLS, environment.logger)
    let look: @Sendable () -> Void = {
      let lifetimes = [
        ("the certificate or its authority", tls.validityLeft, "put a new one in its place, and send SIGHUP"),
        (
          "the clients' authority", tls.clientAuthorityValidityLeft,
          "append a new one to its file, send SIGHUP, and issue new certificates to the clients"
        ),
      ]
      for case (let name, let left?, let advice) in lifetimes where left < Self.renewalTime {
        logger.warning(
          "\(name) ends soon, or has ended: \(advice)",
          ["days_left": .init(left.milliseconds / 86_400_000)])
      }
    }
    loop.execute { _ = loop.schedule(every: .seconds(86_400), look) }
    look()
  }

  /// Only warns, because a caller may expect another name, or reach a proxy that has its own certificate.
  private func checkHosts(of listeners: [ListenerAddress]) {
    for listener in listeners where !serverTLS.isValid(for: listener.host) {
      environment.logger.warning(
        "the certificate is not valid for the advertised host: set `advertised`, or issue one with --host",
        ["listener": "\(listener.name)", "host": "\(listener.host)"])
    }
  }

  /// Does the same as `SIGTERM`.
  func askToStop() { wish.yield(.stop) }

  /// Waits for a signal or a failure, shuts down in order, and returns the exit status.
  func untilStopped() async -> Int32 {
    let logger = environment.logger
    startWatchdog()
    for await wish in wishes {
      switch wish {
      case .reloadCertificates: reloadCertificates()
      case .stop: return await stop() ? 0 : 1
      case .giveUp(let cause):
        logger.critical("giving up", ["cause": "\(cause)"])
        await stop()
        return 1
      }
    }
    return 0
  }

  /// Reports from the first loop that the process is alive: if that loop hangs, nothing works.
  private func startWatchdog() {
    guard let interval = ServiceManager.keepAliveInterval else { return }
    let loop = environment.loops.loops[0]
    loop.execute { _ = loop.schedule(every: interval) { ServiceManager.keepAlive() } }
  }

  /// Returns false if the service's files could not be closed in time.
  @discardableResult
  private func stop() async -> Bool {
    ServiceManager.stopping()
    environment.health.shutDown()
    for server in servers { server.stopListening() }
    let grace = environment.configuration.value(NodeKeys.shutdownGrace)
    let closeMax = service.closeMax
    ServiceManager.extendTimeout(by: max(grace, Self.leaveMin) + Self.lastWords + closeMax + .seconds(5))
    let began = monotonicNow()
    await part("leave", until: began + max(grace, Self.leaveMin)) { await service.leave() }
    environment.view.endWaiting()
    let end = max(began + grace, monotonicNow())
    await part("drain", until: end + Self.lastWords) { [servers] in
      await withTaskGroup(of: Void.self) { group in
        for server in servers { group.addTask { await server.shutdown(grace: max(end - monotonicNow(), .zero)) } }
      }
    }
    // A loop that waits for a hanging disk would never end.
    guard await part("close", until: monotonicNow() + closeMax, { await service.stop() }) else { return false }
    environment.loops.stop()
    environment.logger.info("stopped", [:])
    return true
  }

  /// Runs one step of the shutdown. If it misses its deadline, it is logged and left behind, and the result is false.
  @discardableResult
  private func part(_ name: String, until end: Instant, _ body: @escaping @Sendable () async -> Void) async -> Bool {
    if await finishes(within: end - monotonicNow(), body) { return true }
    environment.logger.warning("stopping takes too long, going on", ["part": "\(name)"])
    return false
  }

  private func reloadCertificates() {
    do {
      // The server's reads more files. It comes first, so that a bad one changes nothing.
      try serverTLS.reload()
      try environment.clientTLS.reload()
      environment.logger.info(
        "certificates reloaded",
        ["days_left": .init((serverTLS.validityLeft?.milliseconds ?? 0) / 86_400_000)])
    } catch {
      environment.logger.error("certificates cannot be reloaded; the old ones stay in use", ["cause": "\(error)"])
    }
  }

  // MARK: Parts

  private static func tls(
    _ configuration: Configuration, _ name: NodeName, _ listeners: [ListenerSettings]
  ) -> TLSConfiguration {
    var tls = TLSConfiguration(
      certificatePath: configuration.value(NodeKeys.certificate), keyPath: configuration.value(NodeKeys.privateKey),
      nodeAuthorityPath: configuration.value(NodeKeys.nodeAuthority),
      clientAuthorityPath: configuration.value(NodeKeys.clientAuthority), isNode: true)
    tls.ownURI = "\(name)"
    // The host under which other nodes reach this one. Coordinators are reached as those nodes' configuration says.
    if name.role != .coordinator, let host = listeners.first?.advertised?.host { tls.ownHosts = [host] }
    return tls
  }

  private static func options(_ environment: NodeEnvironment) -> ServerOptions {
    var options = ServerOptions()
    options.node = environment.name.short
    options.connectionsMax = environment.configuration.value(NodeKeys.connectionsMax)
    options.receivedBytesMax = environment.receivedBytesMax
    return options
  }

  private static func router(
    _ environment: NodeEnvironment, _ kind: NodeKind, _ service: any NodeService, _ metadata: MetadataCalls,
    _ listener: String, _ figures: NodeMetrics
  ) -> Router {
    var router = Router()
    let rules = Authorization(cluster: environment.name.cluster, internalServices: kind.internalServices)
    let logger = environment.logger
    let node = environment.name.short
    router.authorize = { context in
      guard let refusal = rules.refusal(for: context) else { return nil }
      figures.refusedCalls.add()
      logger.once(
        key: "refused \(context.path) \(context.peer.map { "\($0)" } ?? "")", .warning, "call refused",
        ["path": "\(context.path)", "from": "\(context.remoteAddress)", "cause": "\(refusal.message)"])
      return Status(refusal, node: node)
    }
    metadata.register(on: &router, listener: listener)
    service.register(on: &router, listener: listener)
    environment.health.register(on: &router)
    ReflectionService(files: FileDescriptors.all).register(on: &router)
    return router
  }

  /// Logs connection errors once per cause, not once per attempt.
  private static func report(
    _ logger: Logger, _ figures: NodeMetrics
  ) -> @Sendable (ConnectionReport) -> Void {
    let causes = Mutex(Set<String>())
    return { report in
      figures.refusedConnections.add()
      // Each attempt comes from another port.
      let words = report.reason.split(whereSeparator: \.isWhitespace).filter { !$0.hasPrefix(report.remoteAddress) }
      let cause = words.joined(separator: " ")
      // Anybody can make up new causes, by the names in certificates.
      let isTold = causes.withLock { causes in
        if causes.count < connectionCausesMax { causes.insert(cause) }
        return causes.contains(cause)
      }
      logger.once(
        key: "connection \(isTold ? cause : "")", .warning, "connection refused",
        ["from": "\(report.remoteAddress)", "cause": "\(report.reason)"])
    }
  }

  /// Further causes of refused connections count as one.
  private static let connectionCausesMax = 64

  private static func advertised(_ listener: ListenerSettings, _ bound: SocketAddress) -> ListenerAddress {
    if let advertised = listener.advertised {
      return ListenerAddress(name: listener.name, host: advertised.host, port: UInt16(clamping: advertised.port))
    }
    let isWildcard = ListenerSettings.wildcards.contains(bound.host)
    return ListenerAddress(
      name: listener.name, host: isWildcard ? hostName() : bound.host, port: UInt16(clamping: bound.port))
  }

  private static func hostName() -> String {
    var buffer = [CChar](repeating: 0, count: 256)
    guard gethostname(&buffer, buffer.count - 1) == 0 else { return "localhost" }
    return buffer.withUnsafeBufferPointer { String(cString: $0.baseAddress!) }
  }
}
