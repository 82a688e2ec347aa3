internal import CShims

/// Gives the allocator back the freed memory that it keeps for the calling thread. Each small object there holds on to
/// a whole page, and the cache of a thread that has nothing to do never shrinks by itself.
public func flushThreadCache() { newswire_flush_thread_cache() }
