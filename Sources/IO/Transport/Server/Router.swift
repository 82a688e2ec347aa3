import Bytes
public import Messages

/// The methods of a server. Must be complete before the server starts.
public struct Router: Sendable {
  /// How the paths of methods begin that only nodes call.
  public static let internalPrefix = "/newswire.internal."

  /// Called once per call before its handler, on the connection's loop. If it returns a status, the call ends with
  /// that.
  public var authorize: (@Sendable (CallContext) -> Status?)?
  private(set) var routes = RouteTable()

  /// Creates a router without methods.
  public init() {}

  /// The paths of all methods.
  public var paths: [String] { routes.paths }

  /// The names of the methods' services.
  var services: Set<String> { Set(paths.compactMap { $0.split(separator: "/").first.map(String.init) }) }

  /// Those that clients can call, in alphabetical order.
  var publicServices: [String] { services.filter { !"/\($0)".hasPrefix(Self.internalPrefix) }.sorted() }

  /// Adds a unary method that handles encoded messages.
  mutating func add(_ path: String, unary handler: @escaping @Sendable (ServerCall, ByteSlice) -> Void) {
    routes.add(Route(path: path, action: .unary(handler)))
  }

  /// Adds a streaming method that handles encoded messages.
  mutating func add(
    _ path: String, isForClients: Bool = false, stream open: @escaping @Sendable (ServerCall) -> (any CallReceiver)?
  ) {
    routes.add(Route(path: path, action: .stream(open), isForClients: isForClients))
  }

  /// Adds a unary method. The handler runs directly on the connection's loop, and either responds immediately or keeps
  /// the call.
  public mutating func unary<Q: Message, R: Message>(
    _ method: Method<Q, R>, _ handler: @escaping @Sendable (Q, UnaryCall<R>) -> Void
  ) {
    precondition(method.kind == .unary, "\(method.path) is not unary")
    add(method.path) { call, bytes in
      do throws(MessageError) {
        try call.requests.decode(bytes) { handler($0, UnaryCall<R>(call)) }
      } catch { call.fail(Status(malformed: error)) }
    }
  }

  /// Adds a method of any kind that uses callbacks on the connection's loop. `open` creates a handler for each call.
  ///
  /// The handler must check the number of requests itself. An internal method that `isForClients` carries their
  /// requests, so the memory budgets apply to it.
  public mutating func stream<Q: Message, R: Message>(
    _ method: Method<Q, R>, isForClients: Bool = false,
    _ open: @escaping @Sendable (StreamCall<Q, R>) -> any StreamHandler<Q>
  ) {
    add(method.path, isForClients: isForClients) { call in DecodingReceiver(call, open(StreamCall<Q, R>(call))) }
  }
}
