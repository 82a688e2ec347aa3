internal import Glibc

/// Says what a thread was doing if it traps, which ends the process before any report.
enum TrapNotice {
  /// Each thread's notice, as a C string: a signal handler must not allocate.
  private static let key: pthread_key_t = {
    var key = pthread_key_t()
    pthread_key_create(&key, nil)
    for number in [SIGILL, SIGTRAP] { signal(number) { TrapNotice.trapped($0) } }
    return key
  }()

  /// Runs `body`, and prints `notice` if it traps.
  static func with<Value>(_ notice: String, _ body: () -> Value) -> Value {
    "\(notice)\n".withCString { text in
      pthread_setspecific(key, text)
      defer { pthread_setspecific(key, nil) }
      return body()
    }
  }

  private static func trapped(_ number: Int32) {
    if let text = pthread_getspecific(key) { write(STDERR_FILENO, text, strlen(text)) }
    // The instruction is repeated, and then ends the process.
    signal(number, SIG_DFL)
  }
}
