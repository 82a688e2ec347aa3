import Bytes
import Glibc
import Model
import RecordBatch

@testable import DiskIO
@testable import SegmentedLog

/// The files that describe a disk folder, in the order of the input.
private let sealedNames = ["folder", FolderUse.fileName, "replicas", "scrub"]
private let replica = TopicPartition(topic: UUID128(high: 1, low: 2), partition: PartitionIndex(3))
private let records = JournalPlace(partition: replica, segment: SegmentID(Offset(4)))
private let process = UUID128(high: 5, low: 6)

/// Interprets bytes as a disk folder with one replica: the files of `sealedNames`, then the groups of two journals.
///
/// A folder may only be refused as damaged or too new. One that opens has replayed its journals without leaving a hole,
/// and must keep what it is told until it is opened again.
func fuzzDiskFolder(_ bytes: UnsafeRawBufferPointer) {
  var parts = Parts(bytes)
  var files: [String: [UInt8]] = [:]
  for name in sealedNames { files[name] = sealedFile(parts.next()) }
  // Each group takes a whole block.
  for _ in 0..<32 {
    guard let (options, group) = journalGroup(parts.next()) else { break }
    files["\(JournalReplay.prefix)\(options & 1)", default: []] += group
  }
  do {
    try withDiskFolder { (path) throws(LogFailure) in
      for (name, content) in files { try SystemCalls.replace(name, in: path, with: content) }
      try addReplica(to: path)
      guard let folder = try openUnlessRefused(path) else { return }
      guard try !SystemCalls.names(in: path).contains(where: { $0.hasPrefix(JournalReplay.prefix) }),
        let size = try SystemCalls.size(records.path(in: path)), size <= files.values.map(journaledBytes).reduce(0, +)
      else { fatalError("the journals have not been replayed, or have left a hole") }
      try checkThatItRemembers(folder)
    }
  } catch { fatalError("a disk without a fault has failed: \(error)") }
}

/// Nil for a file that is missing. The first byte says whether the rest is the file as it is, or its kind, version and
/// body, to be sealed once or twice.
private func sealedFile(_ part: [UInt8]) -> [UInt8]? {
  part.withUnsafeBytes { part in
    guard let (number, rest) = choice(part) else { return nil }
    guard number % 3 != 0, rest.count >= 6 else { return Array(rest) }
    let seal = number % 3 == 1 ? SealedFile.seal : SealedFile.sealTwice
    return seal(rest.bigEndian(UInt32.self, at: 0), rest.bigEndian(UInt16.self, at: 4), Array(rest.dropFirst(6)))
  }
}

/// The first byte's bits select the journal's file, and leave the checksum as it is. The rest is padded to whole blocks.
private func journalGroup(_ part: [UInt8]) -> (options: UInt8, bytes: [UInt8])? {
  guard let options = part.first else { return nil }
  // An empty group takes a block too.
  var group = SystemCalls.wholeBlocks(part.count > 1 ? Array(part.dropFirst()) : [0])
  if options & 2 == 0 { mendJournalGroup(&group) }
  return (options, group)
}

/// The size of all pieces in a file. A log that is longer has a hole.
private func journaledBytes(in file: [UInt8]) -> Int {
  let groups = file.withUnsafeBytes { file in
    stride(from: 0, to: file.count, by: JournalGroup.blockBytes).compactMap { JournalGroup(file.part($0..<file.count)) }
  }
  return groups.flatMap(\.pieces).reduce(0) { $0 + $1.bytes.count }
}

private func openUnlessRefused(_ path: String) throws(LogFailure) -> LogFolder? {
  do { return try openFolder(path) } catch {
    switch error {
    case .damaged, .unsupportedVersion: return nil
    default: throw error
    }
  }
}

private func checkThatItRemembers(_ folder: LogFolder) throws(LogFailure) {
  let bookmarks = folder.scrubBookmarks()
  try folder.begin(process)
  try folder.keep(bookmarks)
  folder.release()
  let again = try openFolder(folder.path)
  defer { again.release() }
  guard again.id == folder.id, again.clusterID == folder.clusterID, again.hasLostWrites == folder.hasLostWrites,
    again.hasHeld(replica), !again.hasUnnotedRemovals, again.scrubBookmarks() == bookmarks
  else { fatalError("what was opened is another folder when it is opened again") }
  guard again.use == folder.use else { fatalError("\(folder.use) has become \(again.use)") }
}

private func openFolder(_ path: String) throws(LogFailure) -> LogFolder {
  var random = Seeded(1)
  return try LogFolder(path: path, random: &random)
}

private func addReplica(to path: String) throws(LogFailure) {
  try SystemCalls.makeFolder("\(path)/\(replica)")
  try SystemCalls.replace(LogFile.records(records.segment).name, in: "\(path)/\(replica)", with: [])
}

/// Lends an empty folder. It is in memory, because opening it syncs its whole file system.
private func withDiskFolder<Outcome>(_ body: (String) throws(LogFailure) -> Outcome) throws(LogFailure) -> Outcome {
  let path = "/dev/shm/newswire-fuzz-\(getpid())"
  try SystemCalls.makeFolder(path)
  let outcome = try body(path)
  try SystemCalls.removeFolder("\(path)/\(replica)")
  try SystemCalls.removeFolder(path)
  return outcome
}

/// A folder that is in use, with its files as they are and to be sealed, and with more and more of its journals.
func diskFolderSeeds() throws -> [[UInt8]] {
  let files = try withDiskFolder { (path) throws(LogFailure) in
    let folder = try openFolder(path)
    defer { folder.release() }
    try addReplica(to: path)
    try folder.bind(to: UUID128(high: 7, low: 8))
    try folder.confirm(UUID128(high: 9, low: 10), epoch: 11)
    try folder.noteCreated([replica])
    try folder.keep([ScrubBookmark(replica, at: Offset(12))])
    return try sealedNames.map { (name) throws(LogFailure) in
      try SystemCalls.contents("\(path)/\(name)", bytesMax: 4096) ?? []
    }
  }
  let unsealed = files.map { file in
    let length = file.withUnsafeBytes { Int($0.bigEndian(UInt32.self, at: 8)) }
    return Array(file.prefix(6) + file.dropFirst(SealedFile.headBytes).prefix(length))
  }
  // The second file has the piece that the first one continues.
  let groups = [(0, 19), (0, 38), (1, 0)].map { file, position in
    [UInt8(file)] + sampleJournalGroup(of: records, at: [position]).prefix(128)
  }
  let forms = [files.map { [0] + $0 }, unsealed.map { [1] + $0 }, unsealed.map { [2] + $0 }]
  return forms.flatMap { form in (0...groups.count).map { Parts.joined(form + groups.prefix($0)) } }
}
