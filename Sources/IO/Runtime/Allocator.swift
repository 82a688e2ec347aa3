internal import CShims
public import Model
internal import Synchronization

/// Gives the allocator back the freed memory that it keeps for the calling thread. Each small object there holds on to
/// a whole page, and the cache of a thread that has nothing to do never shrinks by itself.
public func flushThreadCache() { newswire_flush_thread_cache() }

/// The freed pages that the allocator keeps for some seconds. A flood of large requests leaves up to 100 MB of them, in
/// sizes and arenas that the next ones do not need.
public enum FreedPages {
  /// A smaller process keeps them all, as taking pages anew costs time.
  private static let residentBytesMin = 128 << 20
  private static let interval = Duration.milliseconds(20)
  private static let nextLook = Mutex(Instant(0))

  /// Gives them back to the system if they are over an eighth of a large process. Cheap to call often, on any thread.
  public static func limit(at now: Instant) {
    let isDue = nextLook.withLock { next in
      guard now >= next else { return false }
      next = now + interval
      return true
    }
    guard isDue else { return }
    let memory = newswire_allocator_memory()
    if memory.resident_bytes >= residentBytesMin, memory.freed_bytes > memory.resident_bytes / 8 {
      newswire_purge_allocator()
    }
  }
}
