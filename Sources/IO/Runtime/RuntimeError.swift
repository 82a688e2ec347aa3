internal import CUV
internal import Glibc

/// An operating system error, with the operation that failed.
public struct RuntimeError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The negative error number, as in libuv (`-ECONNREFUSED`).
  public let code: Int32
  /// The operation that failed, such as `listen on 127.0.0.1:9191`.
  public let operation: String
  /// The system's error message, such as `connection refused`.
  public let message: String

  /// Creates an error with a custom message.
  public init(code: Int32, operation: String, message: String) {
    self.code = code
    self.operation = operation
    self.message = message
  }

  /// Creates an error from a libuv result or a negative errno.
  public init(code: Int32, operation: String) {
    self.init(code: code, operation: operation, message: String(cString: uv_strerror(code)))
  }

  /// The operation and the message.
  public var description: String { "\(operation): \(message)" }
}

/// Throws if a libuv result is an error.
func check(_ result: Int32, _ operation: @autoclosure () -> String) throws(RuntimeError) {
  if result < 0 { throw RuntimeError(code: result, operation: operation()) }
}

/// Traps if a libuv result is an error. For calls that fail only if this module misuses libuv.
func must(_ result: Int32, _ operation: StaticString) {
  precondition(result >= 0, "\(operation): \(String(cString: uv_strerror(result)))")
}

/// Ends the process, and says why, unless `result` of `pthread_create` is success. Nothing works without its thread.
public func requireThread(_ name: String, _ result: Int32) {
  guard result != 0 else { return }
  let text =
    "cannot start thread \(name): \(String(cString: strerror(result))). Raise the limit on tasks (ulimit -u, TasksMax=) "
    + "or on memory, or lower the setting `loops`.\n"
  _ = write(STDERR_FILENO, text, text.utf8.count)
  _exit(1)
}
