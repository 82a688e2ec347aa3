internal import Bytes
internal import CShims
internal import Glibc
internal import Runtime
internal import SegmentedLog

/// System calls on files. Errors name the operation and the file.
enum SystemCalls {
  /// The operation that a failed read names.
  static let reading = "reading"

  static func failure(_ operation: String, _ file: String, code: Int32 = errno) -> LogFailure {
    switch code {
    case ENOSPC, EDQUOT, EFBIG: .diskFull(operation: operation, file: file)
    case EMFILE, ENFILE: .outOfDescriptors(operation: operation, file: file)
    default: .disk(operation: operation, file: file, code: code, message: String(cString: strerror(code)))
    }
  }

  /// `O_DIRECT` of open(2), which the C headers define only with GNU extensions.
  #if arch(arm) || arch(arm64)
    static let directIO: Int32 = 0o200000
  #else
    static let directIO: Int32 = 0o40000
  #endif

  /// Opens a file for reading and writing, with close-on-exec and the given `flags`.
  static func open(_ path: String, flags: Int32) throws(LogFailure) -> Int32 {
    let descriptor = Glibc.open(path, O_RDWR | O_CLOEXEC | flags, 0o640)
    guard descriptor >= 0 else { throw failure(flags & O_CREAT == 0 ? "opening" : "creating", path) }
    return descriptor
  }

  /// Writes all bytes of `parts`, none of which is empty, from `position` on. `progress` is called after each write.
  static func write(
    _ descriptor: Int32, parts: UnsafeBufferPointer<iovec>, at position: Int, file: @autoclosure () -> String,
    progress: (Int) -> Void = { _ in }
  ) throws(LogFailure) {
    var (position, first, doneOfFirst) = (position, 0, 0)
    while first < parts.count {
      var rest = iovec(iov_base: parts[first].iov_base + doneOfFirst, iov_len: parts[first].iov_len - doneOfFirst)
      let written =
        doneOfFirst > 0
        ? pwritev(descriptor, &rest, 1, off_t(position))
        : pwritev(descriptor, parts.baseAddress! + first, Int32(min(parts.count - first, 1024)), off_t(position))
      guard written >= 0 else {
        let code = errno
        if code == EINTR { continue }
        throw failure("writing", file(), code: code)
      }
      // Without this, a disk that accepts nothing but reports no error would cause an endless loop.
      guard written > 0 else { throw failure("writing", file(), code: ENOSPC) }
      position += written
      progress(written)
      doneOfFirst += written
      while first < parts.count, doneOfFirst >= parts[first].iov_len {
        doneOfFirst -= parts[first].iov_len
        first += 1
      }
    }
  }

  static func write(
    _ descriptor: Int32, _ bytes: UnsafeRawBufferPointer, at position: Int, file: @autoclosure () -> String
  ) throws(LogFailure) {
    guard !bytes.isEmpty else { return }
    let part = iovec(iov_base: UnsafeMutableRawPointer(mutating: bytes.baseAddress), iov_len: bytes.count)
    try withUnsafePointer(to: part) { (part) throws(LogFailure) in
      try write(descriptor, parts: UnsafeBufferPointer(start: part, count: 1), at: position, file: file())
    }
  }

  static func write(
    _ descriptor: Int32, _ bytes: [UInt8], at position: Int, file: @autoclosure () -> String
  ) throws(LogFailure) {
    let result = bytes.withUnsafeBytes { buffer in
      Result { () throws(LogFailure) in try write(descriptor, buffer, at: position, file: file()) }
    }
    try result.get()
  }

  /// Reads until `buffer` is full or the file ends. Returns the number of bytes read.
  static func read(
    _ descriptor: Int32, at position: Int, into buffer: UnsafeMutableRawBufferPointer, file: @autoclosure () -> String
  ) throws(LogFailure) -> Int {
    var done = 0
    while done < buffer.count, let base = buffer.baseAddress {
      let rest = UnsafeMutableRawBufferPointer(start: base + done, count: buffer.count - done)
      let count = try readOnce(descriptor, at: position + done, into: rest, file: file())
      if count == 0 { break }
      done += count
    }
    return done
  }

  static func read(
    _ file: FileReference, at position: Int, into buffer: UnsafeMutableRawBufferPointer, name: @autoclosure () -> String
  ) throws(LogFailure) -> Int {
    try file.withDescriptor { (descriptor) throws(LogFailure) in
      try read(descriptor, at: position, into: buffer, file: name())
    }
  }

  /// Reads once, with a single system call. Returns the number of bytes read.
  static func readOnce(
    _ descriptor: Int32, at position: Int, into buffer: UnsafeMutableRawBufferPointer, file: @autoclosure () -> String
  ) throws(LogFailure) -> Int {
    while true {
      let count = pread(descriptor, buffer.baseAddress, buffer.count, off_t(position))
      if count >= 0 { return count }
      guard errno == EINTR else { throw failure(reading, file()) }
    }
  }

  /// Truncates or extends the file to `size`.
  static func cut(_ descriptor: Int32, to size: Int, file: String) throws(LogFailure) {
    guard ftruncate(descriptor, off_t(size)) == 0 else { throw failure("truncating", file) }
  }

  /// Makes the file's data durable. A failure is final, also for other threads that use the file.
  static func syncData(_ file: FileReference, name: @autoclosure () -> String) throws(LogFailure) {
    let code = file.sync { fdatasync($0) == 0 ? 0 : errno }
    guard code == 0 else { throw failedSync(name(), code: code) }
  }

  /// A failed sync is never temporary, not even for lack of space, because the state of the disk is unknown afterwards.
  static func failedSync(_ file: String, code: Int32 = errno) -> LogFailure {
    .disk(operation: "syncing", file: file, code: code, message: String(cString: strerror(code)))
  }

  /// Makes the file's data durable. A failure is final, because the state of the disk is unknown afterwards.
  static func syncData(_ descriptor: Int32, file: @autoclosure () -> String) throws(LogFailure) {
    guard fdatasync(descriptor) == 0 else {
      let code = errno
      throw failedSync(file(), code: code)
    }
  }

  /// Starts writing back the file's data, for `syncData` to wait for. A failure is final here too.
  static func beginSync(_ file: FileReference, name: @autoclosure () -> String) throws(LogFailure) {
    let code = file.withDescriptor { -newswire_begin_sync($0) }
    guard code == 0 else { throw failedSync(name(), code: code) }
  }

  /// Keeps a write-back that has failed earlier, perhaps for another process, from failing the next sync or direct read.
  static func dismissFailedWriteBack(_ descriptor: Int32) { newswire_dismiss_failed_write_back(descriptor) }

  /// Evicts the file's data from `position` on, so that it is read from the disk again. It must have been synced.
  static func forgetCached(_ descriptor: Int32, from position: Int, file: String) throws(LogFailure) {
    // Whole pages are evicted, and those may be large.
    let start = position & ~((2 << 20) - 1)
    let code = posix_fadvise(descriptor, off_t(start), 0, POSIX_FADV_DONTNEED)
    guard code == 0 else { throw failure("reading anew", file, code: code) }
  }

  /// True if these bytes can be read without waiting for the disk.
  static func isInMemory(_ range: FileRange) -> Bool {
    range.file.withDescriptor { newswire_is_cached($0, Int64(range.offset), range.count) != 0 }
  }

  /// Reads as much as is in the page cache, and returns the number of bytes. A failure counts as none. Some file systems
  /// can do that only for bytes that are `knownInMemory`.
  static func readCached(
    _ file: FileReference, at position: Int, into buffer: UnsafeMutableRawBufferPointer, knownInMemory: Bool
  ) -> Int {
    file.withDescriptor {
      newswire_read_cached($0, Int64(position), buffer.baseAddress, buffer.count, knownInMemory ? 1 : 0)
    }
  }

  /// Starts reading the block that contains `position` into the page cache, unless it is there.
  static func beginRead(_ file: FileReference, at position: Int) {
    // Errors do not matter: whoever needs the block reads it.
    _ = file.withDescriptor { posix_fadvise($0, off_t(position), 1, POSIX_FADV_WILLNEED) }
  }

  /// Evicts these bytes from the page cache.
  static func evictFromPageCache(_ file: FileReference, _ range: Range<Int>) {
    // Errors do not matter: the data just stays cached.
    _ = file.withDescriptor { posix_fadvise($0, off_t(range.lowerBound), off_t(range.count), POSIX_FADV_DONTNEED) }
  }

  /// Makes a folder's entries durable.
  static func syncFolder(_ path: String) throws(LogFailure) {
    let descriptor = try openFolder(path)
    defer { close(descriptor) }
    try syncFolder(descriptor, path)
  }

  static func openFolder(_ path: String) throws(LogFailure) -> Int32 {
    let descriptor = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure("opening", path) }
    return descriptor
  }

  /// A failure is final, even for lack of space, because it is unknown which names are on disk afterwards.
  static func syncFolder(_ descriptor: Int32, _ path: String) throws(LogFailure) {
    guard fsync(descriptor) == 0 else { throw failedSync(path) }
  }

  /// The size of the folder's disk and its free space, in bytes. Without inodes for a log, no space is of use. Nil if
  /// the file system does not tell, like ramfs.
  static func space(of folder: String) throws(LogFailure) -> (total: Int, free: Int)? {
    var status = statvfs()
    guard statvfs(folder, &status) == 0 else { throw failure("looking at", folder) }
    guard status.f_blocks > 0 else { return nil }
    let lacksInodes = status.f_files > 0 && status.f_favail < 8
    return (Int(status.f_blocks) * Int(status.f_frsize), lacksInodes ? 0 : Int(status.f_bavail) * Int(status.f_frsize))
  }

  /// The parent folder of `path`.
  static func parent(of path: String) -> String {
    let whole = path.split(separator: "/").dropLast().joined(separator: "/")
    if path.hasPrefix("/") { return "/" + whole }
    return whole.isEmpty ? "." : whole
  }

  /// Takes all steps of a `FileReplacement`.
  static func replace(_ name: String, in folder: String, with bytes: [UInt8]) throws(LogFailure) {
    let replacement = try FileReplacement(name, in: folder, with: bytes)
    try replacement.rename()
    try replacement.finish()
  }

  static let temporarySuffix = ".new"

  /// Writes or overwrites the temporary file for `name`, without syncing it. A failed write removes it.
  static func writeTemporary(_ name: String, in folder: String, _ bytes: [UInt8]) throws(LogFailure) {
    let beside = folder + "/" + name + temporarySuffix
    let descriptor = try open(beside, flags: O_CREAT)
    defer { close(descriptor) }
    do {
      let isThere = lseek(descriptor, 0, SEEK_END) > 0
      try write(descriptor, isThere ? wholeBlocks(bytes) : bytes, at: 0, file: beside)
      if isThere { try cut(descriptor, to: bytes.count, file: beside) }
    } catch {
      unlink(beside)
      throw error
    }
  }

  /// `bytes` with zeros up to the end of a block. One that is only partly overwritten would have to be read first.
  static func wholeBlocks(_ bytes: [UInt8]) -> [UInt8] { bytes + [UInt8](repeating: 0, count: -bytes.count & 4095) }

  /// Renames the file written by `writeTemporary` to `name`, without syncing the folder.
  ///
  /// With `keepsOld`, the two swap their names if the file system can do that. Overwriting the old file the next time
  /// costs a third of deleting it and creating another. The folder must have been synced by then.
  static func replaceWithTemporary(_ name: String, in folder: String, keepsOld: Bool) throws(LogFailure) {
    let path = folder + "/" + name
    let beside = path + temporarySuffix
    if keepsOld {
      let code = -newswire_swap_names(beside, path)
      if code == 0 { return }
      guard [ENOENT, EINVAL, ENOSYS, EOPNOTSUPP].contains(code) else { throw failure("renaming", beside, code: code) }
    }
    guard rename(beside, path) == 0 else { throw failure("renaming", beside) }
  }

  /// The contents of a small file; nil if it does not exist.
  static func contents(_ path: String, bytesMax: Int) throws(LogFailure) -> [UInt8]? {
    guard let size = try size(path) else { return nil }
    guard size <= bytesMax else { throw .damaged(file: path, position: bytesMax, finding: "it has \(size) bytes") }
    let descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure("opening", path) }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: size)
    let result = bytes.withUnsafeMutableBytes { buffer in
      Result { () throws(LogFailure) in try read(descriptor, at: 0, into: buffer, file: path) }
    }
    bytes.removeLast(size - (try result.get()))
    return bytes
  }

  /// The size of a file in bytes; nil if it does not exist.
  static func size(_ path: String) throws(LogFailure) -> Int? { try status(of: path).map { Int($0.st_size) } }

  /// The file system that holds `path`, or what it links to; nil if that does not exist.
  static func device(of path: String) throws(LogFailure) -> dev_t? { try status(of: path)?.st_dev }

  private static func status(of path: String) throws(LogFailure) -> stat? {
    var status = stat()
    guard stat(path, &status) == 0 else {
      if errno == ENOENT { return nil }
      throw failure("looking at", path)
    }
    return status
  }

  /// The folder's modification time, in seconds since 1970.
  static func modified(_ folder: String) throws(LogFailure) -> Int {
    var status = stat()
    guard stat(folder, &status) == 0 else { throw failure("looking at", folder) }
    return status.st_mtim.tv_sec
  }

  /// Sets the folder's modification time. Does nothing if the folder does not exist.
  static func setModified(_ folder: String, _ seconds: Int) throws(LogFailure) {
    let times = [timespec(tv_sec: seconds, tv_nsec: 0), timespec(tv_sec: seconds, tv_nsec: 0)]
    guard utimensat(AT_FDCWD, folder, times, 0) == 0 || errno == ENOENT else { throw failure("marking", folder) }
  }

  /// The maximum number of files that the process may have open.
  static func descriptorsMax() -> Int {
    FileLimit.current.map { Int(clamping: min($0, 1 << 20)) } ?? 1024
  }

  static func makeFolder(_ path: String) throws(LogFailure) {
    guard mkdir(path, 0o750) == 0 || errno == EEXIST else { throw failure("creating", path) }
  }

  /// Creates a folder and makes its name in `parent` durable.
  static func makeFolder(_ path: String, in parent: String) throws(LogFailure) {
    // Open the parent first, as that may fail temporarily: a folder that already exists is assumed to be durable.
    let names = try openFolder(parent)
    defer { close(names) }
    try makeFolder(path)
    try syncFolder(names, parent)
  }

  /// The sorted names in a folder, without `.` and `..`.
  static func names(in folder: String) throws(LogFailure) -> [String] {
    guard let stream = opendir(folder) else { throw failure("listing", folder) }
    defer { closedir(stream) }
    var names: [String] = []
    while true {
      errno = 0
      guard let entry = readdir(stream) else { break }
      let name = withUnsafePointer(to: &entry.pointee.d_name) { tuple in
        tuple.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      if name != ".", name != ".." { names.append(name) }
    }
    guard errno == 0 else { throw failure("listing", folder) }
    return names.sorted()
  }

  /// Deletes a folder and the files in it. Ignores what no longer exists.
  static func removeFolder(_ path: String) throws(LogFailure) {
    for name in try names(in: path) {
      guard unlink(path + "/" + name) == 0 || errno == ENOENT else { throw failure("removing", path + "/" + name) }
    }
    guard rmdir(path) == 0 || errno == ENOENT else { throw failure("removing", path) }
  }
}

extension FileReference {
  /// Closes `descriptor` when the last reference is released.
  convenience init(owning descriptor: Int32) { self.init(descriptor: descriptor) { close($0) } }
}
