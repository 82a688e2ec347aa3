public import Bytes
public import Model
internal import SegmentedLog

/// The files of a damaged replica that was set aside. None is kept open, as they may be removed at any time.
struct DamagedFiles: LogStorage {
  let path: String

  func fileNames() throws(LogFailure) -> [String] { try SystemCalls.names(in: path) }

  func size(of file: LogFile) throws(LogFailure) -> Int? { try SystemCalls.size("\(path)/\(file)") }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    let opened = FileReference(owning: try SystemCalls.open("\(path)/\(file)", flags: 0))
    return try SystemCalls.read(opened, at: position, into: buffer, name: file.name)
  }

  /// The size of all batches; 0 if there is no such folder.
  func recordsBytes() throws(LogFailure) -> Int {
    guard try SystemCalls.size(path) != nil else { return 0 }
    var bytes = 0
    for case .records(let segment)? in try fileNames().map({ LogFile(name: $0) }) {
      bytes += try size(of: .records(segment)) ?? 0
    }
    return bytes
  }
}

extension PartitionLog {
  /// Looks for a batch in the damaged logs that this one has replaced. The result is nil if there is no intact one.
  public func salvage(batchAt offset: Offset, writtenIn epoch: LeaderEpoch, completion: @escaping (ByteSlice?) -> Void)
  {
    look { (files) throws(LogFailure) -> [UInt8]? in
      for suffix in LogFolder.damagedSuffixes {
        let copy = DamagedFiles(path: files.path + suffix)
        if let batch = try? copy.salvage(batchAt: offset, writtenIn: epoch, among: copy.fileNames()) { return batch }
      }
      return nil
    } completion: {
      completion((try? $0.get()).map { ByteSlice($0) })
    }
  }
}
