internal import Synchronization

/// An open file that is closed when the last reference to it is released.
public final class FileReference: Sendable {
  private let descriptor: Int32
  private let onRelease: @Sendable (Int32) -> Void
  /// The error number of the first sync that has failed; 0 if none has.
  private let syncError = Mutex<Int32>(0)

  /// Takes ownership of `descriptor`. `onRelease` must close it.
  public init(descriptor: Int32, onRelease: @escaping @Sendable (Int32) -> Void) {
    self.descriptor = descriptor
    self.onRelease = onRelease
  }

  deinit { onRelease(descriptor) }

  /// Calls `body` with the descriptor and keeps the file open during the call.
  ///
  /// The descriptor is not accessible in any other way, because after closing, its number may refer to another file.
  @inline(__always)
  public func withDescriptor<R, E: Error>(_ body: (Int32) throws(E) -> R) throws(E) -> R {
    defer { withExtendedLifetime(self) {} }
    return try body(descriptor)
  }

  /// Lets `body` sync the descriptor, and returns its error number, or that of an earlier sync; 0 if there is none.
  ///
  /// The kernel reports a failed write-back to only one sync, so that another thread's would seem to have succeeded.
  public func sync(_ body: (Int32) -> Int32) -> Int32 {
    syncError.withLock { error in
      if error == 0 { error = withDescriptor(body) }
      return error
    }
  }
}

/// A range of an open file whose bytes never change, such as a part of a log.
public struct FileRange: Sendable {
  /// The file.
  public let file: FileReference
  /// The range's start, in bytes from the start of the file.
  public let offset: Int
  /// The number of bytes.
  public let count: Int
  /// The CRC-32C that the bytes had when they were verified; nil if they were not. They can rot before they are read again.
  public let checksum: UInt32?

  /// Creates a range of `count` bytes starting at `offset`.
  public init(file: FileReference, offset: Int, count: Int, checksum: UInt32? = nil) {
    self.file = file
    self.offset = offset
    self.count = count
    self.checksum = checksum
  }
}

/// The large `bytes` field of a message (field 1000). Never copied, whether it is in memory or in a file.
public enum Payload: Sendable {
  /// Bytes in memory, including those of a received message.
  case bytes(ByteSlice)
  /// Bytes in several parts of memory, which are sent one after another.
  case pieces([ByteSlice])
  /// Bytes of a file, read only when they are sent to the socket.
  case file(FileRange)

  /// An empty payload.
  public static let none = Payload.bytes(.empty)

  /// Creates a payload of these slices, in order. Those that follow each other in memory become one piece.
  @inlinable public init(_ slices: some Sequence<ByteSlice>) {
    var (pieces, last) = ([ByteSlice](), ByteSlice.empty)
    for slice in slices {
      if let longer = last.extended(by: slice) { last = longer } else { pieces.append(exchange(&last, with: slice)) }
    }
    if pieces.isEmpty {
      self = .bytes(last)
    } else {
      pieces.append(last)
      self = .pieces(pieces)
    }
  }

  /// The number of bytes.
  public var count: Int {
    switch self {
    case .bytes(let slice): slice.count
    case .pieces(let slices): slices.reduce(0) { $0 + $1.count }
    case .file(let range): range.count
    }
  }

  /// The bytes, if they are in one piece of memory, as those of a received message are.
  public var slice: ByteSlice? {
    if case .bytes(let slice) = self { slice } else { nil }
  }

  /// The bytes, unless they are in a file.
  public var slices: [ByteSlice]? {
    switch self {
    case .bytes(let slice): [slice]
    case .pieces(let slices): slices
    case .file: nil
    }
  }

  /// The number of bytes that take memory: all, unless they are in a file.
  public var countInMemory: Int { if case .file = self { 0 } else { count } }
}

extension Payload: Hashable {
  /// True for equal pieces of memory, or for the same range of the same open file.
  public static func == (lhs: Payload, rhs: Payload) -> Bool {
    switch (lhs, rhs) {
    case (.bytes(let a), .bytes(let b)): a == b
    case (.pieces(let a), .pieces(let b)): a == b
    case (.file(let a), .file(let b)): a.file === b.file && a.offset == b.offset && a.count == b.count
    default: false
    }
  }
  /// Hashes what `==` compares.
  public func hash(into hasher: inout Hasher) {
    switch self {
    case .bytes(let slice): hasher.combine(slice)
    case .pieces(let slices): hasher.combine(slices)
    case .file(let range):
      hasher.combine(ObjectIdentifier(range.file))
      hasher.combine(range.offset)
    }
  }
}
