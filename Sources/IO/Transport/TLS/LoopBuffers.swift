import Glibc
import Runtime

/// The buffers shared by all connections of a loop, and the list of connections with pending output. Belongs to the
/// loop's thread and is released when that ends.
final class LoopBuffers {
  /// The size of the buffer for ciphertext: a whole staging buffer, plus room for handshake messages.
  static let wireBytes = StagingBuffer.byteCount + (64 << 10)
  /// The maximum size of what is copied out of the buffer when a socket is full.
  static let copiedBytesMax = 128 << 10
  private static let lentMax = 16
  /// How long memory is kept for the next burst.
  private static let trimPeriod = Duration.seconds(2)

  /// The loop to which the buffers belong.
  let loop: EventLoop
  /// Decrypted bytes, valid only while they are being processed.
  let plaintext = UnsafeMutableRawBufferPointer.allocate(byteCount: 64 << 10, alignment: 4096)
  let smallMessages = SmallMessageMemory()
  let staging = StagingBuffer()
  /// Bytes for the socket. Always flushed immediately after encryption, so that it is empty otherwise.
  private(set) var wire = UnsafeMutableRawPointer.allocate(byteCount: wireBytes, alignment: 4096)
  var wireCount = 0
  private var spares: [UnsafeMutableRawPointer] = []
  /// The number of buffers that wait for full sockets.
  private var lentCount = 0
  private var marked: [TLSConnection] = []
  private var postponed: [TLSConnection] = []
  /// The connections that may have memory to give back.
  private var used: [ObjectIdentifier: TLSConnection] = [:]
  private var isTrimScheduled = false

  private init(_ loop: EventLoop) {
    self.loop = loop
    loop.addTickHook { [unowned self] in self.flush() }
  }

  deinit {
    plaintext.deallocate()
    wire.deallocate()
    for spare in spares { spare.deallocate() }
  }

  /// The buffers of the current loop.
  static func current(_ loop: EventLoop) -> LoopBuffers {
    precondition(loop.isCurrent, "not on loop \(loop.name)")
    if let pointer = pthread_getspecific(threadKey) {
      return Unmanaged<LoopBuffers>.fromOpaque(pointer).takeUnretainedValue()
    }
    let fresh = LoopBuffers(loop)
    pthread_setspecific(threadKey, Unmanaged.passRetained(fresh).toOpaque())
    return fresh
  }

  /// Appends to the bytes for the socket. Returns false if there is no room.
  func append(_ bytes: UnsafeRawPointer, _ count: Int) -> Bool {
    guard Self.wireBytes - wireCount >= count else { return false }
    (wire + wireCount).copyMemory(from: bytes, byteCount: count)
    wireCount += count
    return true
  }

  /// How much a connection may send at once. While many peers are slow, so little that none needs a buffer of its own.
  var fillBytes: Int { lentCount < Self.lentMax ? StagingBuffer.byteCount : Self.copiedBytesMax / 2 }

  /// Gives away the buffer with its contents and replaces it.
  func handOver() -> UnsafeMutableRawPointer {
    lentCount += 1
    let given = wire
    wire = spares.popLast() ?? .allocate(byteCount: Self.wireBytes, alignment: 4096)
    wireCount = 0
    return given
  }

  /// Returns a buffer that was given away by `handOver`.
  func giveBack(_ buffer: UnsafeMutableRawPointer) {
    lentCount -= 1
    spares.append(buffer)
  }

  /// Flushes `connection` at the end of this tick.
  func mark(_ connection: TLSConnection) { marked.append(connection) }

  /// Flushes `connection` in the next tick, because it has used its share of this one.
  func postpone(_ connection: TLSConnection) { postponed.append(connection) }

  private func flush() {
    guard !marked.isEmpty || !postponed.isEmpty else { return }
    var index = 0
    while index < marked.count {
      marked[index].pump()
      index += 1
    }
    marked.removeAll(keepingCapacity: true)
    guard !postponed.isEmpty else { return }
    swap(&marked, &postponed)
    for connection in marked { connection.isPostponed = false }
    // An empty job prevents the loop from sleeping before the next tick.
    loop.execute {}
  }

  // MARK: Giving back what a burst has left behind

  /// Trims the memory of `connection` and of the loop from time to time, until both have been quiet for a while.
  func trimLater(_ connection: TLSConnection) {
    used[ObjectIdentifier(connection)] = connection
    if !isTrimScheduled { scheduleTrim() }
  }

  /// Called when a connection has nothing left to trim.
  func forget(_ connection: TLSConnection) { used[ObjectIdentifier(connection)] = nil }

  private func scheduleTrim() {
    isTrimScheduled = true
    loop.schedule(after: Self.trimPeriod) { [unowned self] in trim() }
  }

  private func trim() {
    for connection in used.values { connection.trim() }
    for spare in spares { spare.deallocate() }
    spares.removeAll(keepingCapacity: true)
    smallMessages.rest()
    isTrimScheduled = false
    if MessageMemory.shared.trim(at: loop.now, period: Self.trimPeriod) || !used.isEmpty { scheduleTrim() }
  }
}

/// The thread-specific key for the buffers, which are released when the thread ends.
private let threadKey: pthread_key_t = {
  var key = pthread_key_t()
  let result = pthread_key_create(&key) { pointer in
    if let pointer { Unmanaged<LoopBuffers>.fromOpaque(pointer).release() }
  }
  precondition(result == 0, "no thread-local storage")
  return key
}()
