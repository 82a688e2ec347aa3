#ifndef NEWSWIRE_SHIMS_RUNTIME_H
#define NEWSWIRE_SHIMS_RUNTIME_H

#include <stddef.h>
#include <stdint.h>

/// Creates a non-blocking eventfd, closed on exec. Negative errno on failure.
int newswire_eventfd(void);

/// Creates a TCP socket, closed on exec, for listening on or connecting to `address`, a sockaddr. `flags` are those of
/// socket(2). Negative errno on failure.
///
/// Loopback has no queue to protect, so there it does without the system's congestion control: pacing by BBR costs a
/// tenth of the processor time of a transfer.
int newswire_tcp_socket(const void *address, int flags);

/// Creates a listening TCP socket with SO_REUSEADDR, non-blocking, closed on exec.
/// `address` is a sockaddr of `length` bytes. Negative errno on failure.
int newswire_listen_tcp(const void *address, size_t length, int backlog);

/// Accepts a connection, non-blocking, closed on exec. Negative errno on failure.
int newswire_accept(int fd);

/// Lowers the calling thread's CPU and disk priority.
void newswire_yield_to_others(void);

/// Names the calling thread (at most 15 characters are kept).
void newswire_name_thread(const char *name);

/// Gives jemalloc back the freed memory that it keeps for the calling thread. Does nothing with another allocator.
void newswire_flush_thread_cache(void);

/// The memory that jemalloc holds, and how much of that is in pages that have been freed.
typedef struct {
  size_t resident_bytes;
  size_t freed_bytes;
} newswire_allocator_sizes;

/// Asks jemalloc for its sizes. They are 0 with another allocator.
newswire_allocator_sizes newswire_allocator_memory(void);

/// Has jemalloc give its freed pages back to the system. Does nothing with another allocator.
void newswire_purge_allocator(void);

/// The number of cores that the calling process may run on; at least 1.
int newswire_allowed_cores(void);

/// Gets the numeric host, as text, and the port. 0 on success, negative errno on failure.
int newswire_peer_address(int fd, char *host, size_t host_size, int *port);
int newswire_local_address(int fd, char *host, size_t host_size, int *port);

/// The cases of `FileSystem.Kind`.
enum newswire_file_system {
  newswire_file_system_journaled,
  newswire_file_system_ext4_without_journal,
  newswire_file_system_overlay,
  newswire_file_system_local,
  newswire_file_system_nfs,
  newswire_file_system_other,
};

/// The kind of file system that contains `path`; `other` if that cannot be found out.
enum newswire_file_system newswire_file_system_of(const char *path);

/// Syncs the whole file system that contains `fd`, and then, if asked to, flushes the disk's cache again. Negative errno on
/// failure.
int newswire_sync_file_system(int fd, int flushes_again);

/// Atomically swaps the names of two files. Negative errno on failure.
int newswire_swap_names(const char *path, const char *other);

/// Starts writing the file's dirty pages to disk. They are durable only after a sync. Negative errno on failure.
int newswire_begin_sync(int fd);

/// Takes the report of a failed write-back that the kernel keeps for the file, so that no later call gets it.
void newswire_dismiss_failed_write_back(int fd);

/// 1 if `count` bytes from `offset` can be read without waiting for the disk, or if that is unknown; otherwise 0.
int newswire_is_cached(int fd, int64_t offset, size_t count);

/// Reads up to the first page that is not in the page cache; 0 bytes on failure. A file system that cannot read without
/// waiting is read only if the caller has checked that the data `is_there`.
size_t newswire_read_cached(int fd, int64_t offset, void *target, size_t count, int is_there);

/// Sends `signal` to the calling process when its parent ends. Negative errno on failure; -ESRCH if `parent` is not, or
/// no longer, its parent.
int newswire_end_with_parent(int parent, int signal);

#endif
