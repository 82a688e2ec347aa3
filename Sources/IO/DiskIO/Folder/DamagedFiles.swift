public import Bytes
internal import Glibc
public import Model
internal import SegmentedLog

/// The files of a damaged replica that was set aside. None is kept open, as they may be removed at any time.
private struct DamagedFiles: LogStorage {
  let path: String

  func fileNames() throws(LogFailure) -> [String] { try SystemCalls.names(in: path) }

  func size(of file: LogFile) throws(LogFailure) -> Int? { try SystemCalls.size("\(path)/\(file)") }

  func read(_ file: LogFile, at position: Int, into buffer: UnsafeMutableRawBufferPointer) throws(LogFailure) -> Int {
    let opened = FileReference(descriptor: try SystemCalls.open("\(path)/\(file)", flags: O_RDONLY)) { close($0) }
    return try SystemCalls.read(opened, at: position, into: buffer, name: file.name)
  }

  /// Only recovery needs it, which these files never see again.
  func invalidateCache(_ file: LogFile, from position: Int) throws(LogFailure) { throw .closed }
}

extension PartitionLog {
  /// Looks for a batch in the damaged log that this one has replaced. The result is nil if there is no intact one.
  public func salvage(batchAt offset: Offset, writtenIn epoch: LeaderEpoch, completion: @escaping (ByteSlice?) -> Void)
  {
    look { (files) throws(LogFailure) in
      try DamagedFiles(path: files.path + LogFolder.damagedSuffix).salvage(batchAt: offset, writtenIn: epoch)
    } completion: {
      completion((try? $0.get()).map { ByteSlice($0) })
    }
  }
}
