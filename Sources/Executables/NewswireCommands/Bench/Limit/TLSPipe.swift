internal import COpenSSL
internal import CShims
internal import Glibc
internal import Model
internal import Runtime

/// A sender and a receiver on one TLS 1.3 connection, with blocking calls on a thread each: the minimum work of a
/// broker, with as few system calls as possible. The receiver reads 64 KiB at a time and writes whole batches; the
/// sender reads and sends whole batches.
struct TLSPipe: Sendable {
  /// The work at the two ends of the pipe.
  enum Work: Sendable {
    /// Appends received data to a file, as a broker does for a producer, optionally with a sync after each batch.
    /// The data sent comes from memory.
    case append(syncs: Bool)
    /// Appends and syncs, and answers each batch before the next one is sent. With a `rate` in batches per second, one
    /// round trip stands for all that are due by then, as in a group commit.
    case answer(rate: Double?)
    /// Sends data read repeatedly from a file, as a broker does for a consumer. Received data is discarded.
    case read
  }

  /// Elapsed time, and the processor time of both threads, in seconds.
  struct Cost: Sendable {
    let seconds: Double
    let sender: Double
    let receiver: Double
  }

  /// Where the file is.
  let folder: String
  let batchBytes: Int
  let totalBytes: Int
  let work: Work
  /// The latencies of answered batches.
  let recorder = Recorder()
  /// The size of the file that is read: more than fits into the processor's caches.
  private static let sourceBytes = 256 << 20

  func run() async throws -> Cost {
    let file = try createFile()
    defer { close(file) }
    if case .read = work { try fill(file) }
    let (listener, port) = try listen()
    defer { close(listener) }
    let receiving = try EventLoop(name: "receiver")
    let sending = try EventLoop(name: "sender")
    for loop in [receiving, sending] { loop.start() }
    defer { for loop in [receiving, sending] { loop.stop() } }
    let values = Values(count: batchBytes)
    async let received = LoopBound((), on: receiving).run { _ in try receive(listener, to: file) }
    async let sent = LoopBound((), on: sending).run { _ in try send(values, to: port, from: file) }
    // The side with the file has the error that matters: the other one only learns that the connection broke.
    if case .read = work { _ = try await sent }
    let (receiver, sender) = try await (received, sent)
    return Cost(seconds: sender.seconds, sender: sender.processor, receiver: receiver)
  }

  // MARK: The two ends; each answers with its thread's processor time

  private func receive(_ listener: Int32, to file: Int32) throws -> Double {
    let socket = accept(listener, nil, nil)
    guard socket >= 0 else { throw CommandError.system("cannot accept a connection") }
    defer { close(socket) }
    let session = try TLSPipeSession(asServer: true, socket)
    session.readAhead()
    let (output, syncs, answers): (Int32?, Bool, Bool) =
      switch work {
      case .append(let syncs): (file, syncs, false)
      case .answer: (file, true, true)
      case .read: (nil, false, false)
      }
    try session.finish(SSL_accept(session.ssl), "accept")
    let began = threadTime()
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: batchBytes, alignment: 4096)
    defer { buffer.deallocate() }
    for _ in 0..<totalBytes / batchBytes {
      try session.receive(into: buffer)
      guard let output else { continue }
      try StandardStreams.write(UnsafeRawBufferPointer(buffer), to: output)
      guard !syncs || fdatasync(output) == 0 else { throw CommandError.system("cannot sync the file") }
      if answers { try session.sendAnswer() }
    }
    // Tells the sender that all data has been processed; the measurement ends with this.
    try session.sendAnswer()
    return threadTime() - began
  }

  /// Also answers with the time from the end of the handshake until the receiver is done.
  private func send(_ values: Values, to port: UInt16, from file: Int32) throws -> (processor: Double, seconds: Double)
  {
    var address = loopback(port)
    let socket = newswire_tcp_socket(&address, 0)
    defer { close(socket) }
    let connected = withUnsafePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        connect(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    guard connected == 0 else { throw CommandError.system("cannot connect to the receiver") }
    let session = try TLSPipeSession(asServer: false, socket)
    try session.finish(SSL_connect(session.ssl), "connect")
    try session.gatherWrites(batchBytes)
    let batch = UnsafeMutableRawBufferPointer.allocate(byteCount: batchBytes, alignment: 4096)
    defer { batch.deallocate() }
    batch.copyBytes(from: values[0])
    let (began, clock) = (threadTime(), monotonicNow())
    switch work {
    case .answer(let rate): try exchange(UnsafeRawBufferPointer(batch), over: session, rate: rate)
    case .append: try stream(batch, from: nil, over: session)
    case .read: try stream(batch, from: file, over: session)
    }
    try session.awaitAnswer()
    return (threadTime() - began, (monotonicNow() - clock).seconds)
  }

  private func stream(_ batch: UnsafeMutableRawBufferPointer, from source: Int32?, over session: TLSPipeSession) throws
  {
    for number in 0..<totalBytes / batchBytes {
      if let source {
        let place = number * batchBytes % (Self.sourceBytes / batchBytes * batchBytes)
        guard pread(source, batch.baseAddress, batchBytes, off_t(place)) == batchBytes else {
          throw CommandError.system("cannot read the file")
        }
      }
      try session.send(UnsafeRawBufferPointer(batch))
    }
  }

  private func exchange(_ batch: UnsafeRawBufferPointer, over session: TLSPipeSession, rate: Double?) throws {
    Pace.reduceTimerSlack()
    recorder.begin()
    let pace = rate.map { Pace(rate: $0) }
    var next: Int64 = 0
    for _ in 0..<totalBytes / batchBytes {
      pace?.wait(for: next)
      let sent = monotonicNow()
      try session.send(batch)
      try session.awaitAnswer()
      let now = monotonicNow()
      var latencies: [Int64] = []
      repeat {
        latencies.append((now - (pace?.due(next) ?? sent)).nanoseconds)
        next += 1
      } while pace.map({ $0.due(next) <= sent }) ?? false
      recorder.at(now) { $0.addAcknowledged(1, Int64(batchBytes), latencies) }
    }
  }

  // MARK: The system

  private func listen() throws -> (Int32, UInt16) {
    var address = loopback(0)
    let listener = newswire_tcp_socket(&address, 0)
    var length = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isListening = withUnsafeMutablePointer(to: &address) {
      $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(listener, $0, length) == 0 && Glibc.listen(listener, 1) == 0 && getsockname(listener, $0, &length) == 0
      }
    }
    guard isListening else { throw CommandError.system("cannot listen on 127.0.0.1") }
    return (listener, UInt16(bigEndian: address.sin_port))
  }

  private func loopback(_ port: UInt16) -> sockaddr_in {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = port.bigEndian
    address.sin_addr.s_addr = in_addr_t(INADDR_LOOPBACK).bigEndian
    return address
  }

  private func fill(_ file: Int32) throws {
    let values = Values(count: 1 << 20)
    for number in 0..<Self.sourceBytes >> 20 { try StandardStreams.write(values[Int64(number)], to: file) }
  }

  /// Creates a file without a name, so that nothing is left however the process ends.
  private func createFile() throws -> Int32 {
    let path = "\(folder)/bench-limit-\(getpid()).tmp"
    let descriptor = open(path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw CommandError.system("cannot write \(path)") }
    unlink(path)
    return descriptor
  }

  private func threadTime() -> Double { processorTime(CLOCK_THREAD_CPUTIME_ID) }
}
