internal import Glibc
public import Model
public import SegmentedLog

/// Records which processes used a disk folder last. A broker whose folder does not know its latest registration has
/// come back with an older copy of the folder.
///
/// Stored in a file of fixed length that is written in place: that works on a full disk, and a sector is written either
/// completely or not at all. The first sector holds all of the first copy; the second copy is for flipped bits.
public struct FolderUse: Hashable, Sendable {
  /// The last broker epoch confirmed for this folder; -1 if there is none.
  public private(set) var epoch: Int64 = -1
  /// The process registered under `epoch`, followed by those that may have registered since, oldest first.
  public private(set) var processes: [UUID128] = []
  /// The process that may have written to the logs, until it has closed them all.
  private(set) var writer: UUID128?

  static let fileName = "used-by"
  private static let kind: UInt32 = 0x4e57_4655
  private static let processesMax = 27

  /// For a folder that has never been used.
  init() {}

  /// For a folder whose file is unreadable or gone. Nothing says that its logs have been closed.
  static var unknown: FolderUse {
    var use = FolderUse()
    use.writer = noID
    return use
  }

  /// Adds a process that is about to register. If there are too many, the oldest unconfirmed one is dropped.
  mutating func begin(_ process: UUID128) {
    // Set here too: the process serves even if `confirm` fails for lack of space or descriptors.
    writer = process
    guard processes.last != process else { return }
    // The first version held one more.
    while processes.count >= Self.processesMax { processes.remove(at: 1) }
    processes.append(process)
  }

  /// Notes that the process has registered under `epoch`.
  mutating func confirm(_ process: UUID128, _ epoch: Int64) {
    (self.epoch, processes, writer) = (epoch, [process], process)
  }

  /// Notes that all logs have been closed.
  mutating func closedAll() { writer = nil }

  /// The file's contents: the epoch as i64, the writer's id, then 27 process ids, padded with zeros.
  var bytes: [UInt8] {
    var body = withUnsafeBytes(of: epoch.bigEndian) { Array($0) } + (writer ?? Self.noID).bytes
    body += processes.flatMap(\.bytes)
    body += [UInt8](repeating: 0, count: 8 + 16 + 16 * Self.processesMax - body.count)
    return SealedFile.sealTwice(kind: Self.kind, version: 2, body: body)
  }

  /// Reads the file of the folder at `path`. Nil if there is none, and `unknown` if it is invalid.
  static func read(in path: String) throws(LogFailure) -> FolderUse? {
    do {
      return try SystemCalls.contents(path + "/" + fileName, bytesMax: 4096).map { FolderUse(decoding: $0) ?? unknown }
    } catch {
      guard case .damaged = error else { throw error }
      return unknown
    }
  }

  /// Decodes the file. Nil if it is invalid, for instance after a crash during its creation.
  init?(decoding bytes: [UInt8]) {
    guard let (version, body) = try? SealedFile.openEither(bytes, kind: Self.kind, versionMax: 2, name: Self.fileName)
    else { return nil }
    var reader = BodyReader(body, name: Self.fileName)
    guard let epoch = try? reader.number(Int64.self) else { return nil }
    self.epoch = epoch
    func next() -> UUID128? {
      guard let id = (try? reader.bytes(16)).flatMap({ UUID128(bytes: $0) }), id != Self.noID else { return nil }
      return id
    }
    // The first version did not have it.
    writer = version == 1 ? nil : next()
    while let id = next() { processes.append(id) }
  }

  private static let noID = UUID128(high: 0, low: 0)
}

extension LogFolder {
  /// Records durably that `process` is about to register with this folder.
  public func begin(_ process: UUID128) throws(LogFailure) { try note { $0.begin(process) } }

  /// Records durably that `process` has registered under this broker epoch.
  public func confirm(_ process: UUID128, epoch: Int64) throws(LogFailure) {
    try note { $0.confirm(process, epoch) }
    forgetLostWrites()
  }

  /// Records durably that all logs have been closed.
  public func closedAll() throws(LogFailure) { try note { $0.closedAll() } }

  /// True if the last process that tried to register has not closed its logs. They may have lost everything that was not
  /// synced: the machine may have restarted since, or the disk may have failed and been mounted again.
  public var isLeftOpen: Bool { use.writer != nil }

  private func note(_ change: (inout FolderUse) -> Void) throws(LogFailure) {
    var next = use
    change(&next)
    guard next != use else { return }
    let file = path + "/" + FolderUse.fileName
    let (bytes, sizeBefore) = (next.bytes, try SystemCalls.size(file))
    let descriptor = try SystemCalls.open(file, flags: O_CREAT)
    defer { close(descriptor) }
    try SystemCalls.write(descriptor, bytes, at: 0, file: file)
    // What is left of a damaged file would keep it unreadable for good.
    if let sizeBefore, sizeBefore > bytes.count { try SystemCalls.cut(descriptor, to: bytes.count, file: file) }
    try SystemCalls.syncData(descriptor, file: file)
    if sizeBefore == nil { try SystemCalls.syncFolder(path) }
    setUse(next)
  }
}
