internal import Configuration
internal import Glibc

/// Touches memory and frees it, so that the page cache can grow into memory that the host has already provided.
///
/// A virtual machine gets its memory from the host page by page. The first access to a page is about five times slower
/// than later ones, and counts as processor time of the process that makes it.
enum MemoryWarmer {
  static let option = CommandOption(
    "warm-memory", .size(0...(1 << 40)), default: "0",
    help: "memory to touch and release first, as first use is slow on virtual machines")

  /// How many bytes the kernel could give without swapping.
  static var availableBytes: Int {
    let line = SystemText.read("/proc/meminfo")?.split(separator: "\n").first { $0.hasPrefix("MemAvailable:") }
    return line?.split(separator: " ").dropFirst().first.flatMap { Int($0) }.map { $0 << 10 } ?? .max
  }

  /// Returns `bytes`, unless touching that many would get a process killed.
  static func checked(_ bytes: Int) throws -> Int {
    guard bytes <= availableBytes else {
      throw UsageError("only \(availableBytes / 1_000_000) MB of memory are available; lower --warm-memory")
    }
    return bytes
  }

  static func warm(_ bytes: Int) throws {
    guard bytes > 0 else { return }
    guard
      let memory = mmap(nil, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), memory != MAP_FAILED
    else { throw CommandError.system("cannot allocate \(bytes) bytes of memory to warm up") }
    for offset in stride(from: 0, to: bytes, by: 4096) {
      memory.storeBytes(of: 1, toByteOffset: offset, as: UInt8.self)
    }
    munmap(memory, bytes)
  }
}
