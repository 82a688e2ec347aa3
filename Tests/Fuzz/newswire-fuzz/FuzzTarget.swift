import Glibc

/// A decoder of external input that must survive any bytes.
struct FuzzTarget: Sendable {
  /// Its name on the command line.
  let name: String
  /// Processes the input; traps if a guarantee is violated.
  let run: @Sendable (UnsafeRawBufferPointer) -> Void
  /// Valid inputs made by this program's own encoders, as a starting point for the fuzzer.
  let seeds: @Sendable () throws -> [[UInt8]]

  /// All targets.
  static let all = [
    FuzzTarget(name: "record-batch", run: fuzzRecordBatch, seeds: recordBatchSeeds),
    FuzzTarget(name: "compression", run: fuzzCompression, seeds: compressionSeeds),
    FuzzTarget(name: "log-folder", run: fuzzLogFolder, seeds: logFolderSeeds),
    FuzzTarget(name: "journal", run: fuzzJournal, seeds: journalSeeds),
    FuzzTarget(name: "disk-folder", run: fuzzDiskFolder, seeds: diskFolderSeeds),
    FuzzTarget(name: "http2", run: fuzzHTTP2, seeds: http2Seeds),
    FuzzTarget(name: "calls", run: fuzzCalls, seeds: callSeeds),
    FuzzTarget(name: "headers", run: fuzzHeaders, seeds: headerSeeds),
    FuzzTarget(name: "messages", run: fuzzMessages, seeds: messageSeeds),
    FuzzTarget(name: "metadata-records", run: fuzzMetadataRecords, seeds: metadataRecordSeeds),
    FuzzTarget(name: "group-records", run: fuzzGroupRecords, seeds: groupRecordSeeds),
    FuzzTarget(name: "configuration", run: fuzzConfiguration, seeds: configurationSeeds),
    FuzzTarget(name: "values", run: fuzzValues, seeds: valueSeeds),
    FuzzTarget(name: "produce", run: fuzzProduce, seeds: produceSeeds),
    FuzzTarget(name: "replication", run: fuzzReplication, seeds: replicationSeeds),
    FuzzTarget(name: "readers", run: fuzzReaders, seeds: readerSeeds),
    FuzzTarget(name: "compaction", run: fuzzCompaction, seeds: compactionSeeds),
    FuzzTarget(name: "lines", run: fuzzLines, seeds: lineSeeds),
    FuzzTarget(name: "certificates", run: fuzzCertificates, seeds: certificateSeeds),
  ]
}

/// Splits off the first byte, which selects a variant.
func choice(_ bytes: UnsafeRawBufferPointer) -> (Int, UnsafeRawBufferPointer)? {
  guard let first = bytes.first else { return nil }
  return (Int(first), UnsafeRawBufferPointer(rebasing: bytes.dropFirst()))
}

/// A file with these bytes, open at its start. It is gone once it has been closed.
func temporaryFile(_ bytes: UnsafeRawBufferPointer) -> UnsafeMutablePointer<FILE> {
  guard let file = tmpfile(), pwrite(fileno(file), bytes.baseAddress, bytes.count, 0) == bytes.count else {
    fatalError("cannot write a temporary file")
  }
  return file
}

/// Interprets bytes as consecutive parts, each preceded by its length in two bytes.
struct Parts {
  private var rest: ArraySlice<UInt8>

  init(_ bytes: UnsafeRawBufferPointer) { rest = Array(bytes)[...] }

  /// True if no part is left.
  var isEmpty: Bool { rest.isEmpty }

  /// The next part; shorter than its length says if the input ends.
  mutating func next() -> [UInt8] {
    let length = rest.prefix(2).reduce(0) { $0 << 8 | Int($1) }
    defer { rest = rest.dropFirst(2 + length) }
    return Array(rest.dropFirst(2).prefix(length))
  }

  /// Encodes parts.
  static func joined(_ parts: [[UInt8]]) -> [UInt8] {
    parts.flatMap { [UInt8(truncatingIfNeeded: $0.count >> 8), UInt8(truncatingIfNeeded: $0.count)] + $0 }
  }
}
