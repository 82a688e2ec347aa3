#define _GNU_SOURCE 1
#include "shims_runtime.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

int newswire_eventfd(void) {
  int fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  return fd < 0 ? -errno : fd;
}

static int is_loopback(const struct sockaddr *address) {
  if (address->sa_family == AF_INET6) return IN6_IS_ADDR_LOOPBACK(&((const struct sockaddr_in6 *)address)->sin6_addr);
  return ntohl(((const struct sockaddr_in *)address)->sin_addr.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

int newswire_tcp_socket(const void *address, int flags) {
  const struct sockaddr *sa = address;
  int fd = socket(sa->sa_family, SOCK_STREAM | SOCK_CLOEXEC | flags, 0);
  if (fd < 0) return -errno;
  // Every kernel has Reno and lets everybody choose it. It must come before the handshake, or BBR's pacing stays on.
  if (is_loopback(sa)) setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "reno", strlen("reno"));
  return fd;
}

int newswire_listen_tcp(const void *address, size_t length, int backlog) {
  const struct sockaddr *sa = address;
  int one = 1;
  int fd = newswire_tcp_socket(address, SOCK_NONBLOCK);
  if (fd < 0) return fd;
  // "::" takes IPv4 too, whatever the system's default is.
  if (sa->sa_family == AF_INET6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
  if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) != 0 ||
      bind(fd, sa, (socklen_t)length) != 0 || listen(fd, backlog) != 0) {
    int error = errno;
    close(fd);
    return -error;
  }
  return fd;
}

int newswire_accept(int fd) {
  int connection = accept4(fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
  return connection < 0 ? -errno : connection;
}

extern int mallctl(const char *name, void *old, size_t *old_size, void *new, size_t new_size) __attribute__((weak));

void newswire_flush_thread_cache(void) {
  if (mallctl) mallctl("thread.tcache.flush", NULL, NULL, NULL, 0);
}

// MALLCTL_ARENAS_ALL, as it stands in names.
#define ALL_ARENAS "4096"

static size_t allocator_statistic(const char *name) {
  size_t value = 0, size = sizeof value;
  return mallctl(name, &value, &size, NULL, 0) == 0 ? value : 0;
}

newswire_allocator_sizes newswire_allocator_memory(void) {
  // Statistics stay as they were until a new epoch begins.
  uint64_t epoch = 1;
  if (!mallctl || mallctl("epoch", NULL, NULL, &epoch, sizeof epoch) != 0) return (newswire_allocator_sizes){0, 0};
  size_t freed_pages = allocator_statistic("stats.arenas." ALL_ARENAS ".pdirty");
  return (newswire_allocator_sizes){allocator_statistic("stats.resident"), freed_pages * allocator_statistic("arenas.page")};
}

void newswire_purge_allocator(void) {
  if (mallctl) mallctl("arena." ALL_ARENAS ".purge", NULL, NULL, NULL, 0);
}

int newswire_allowed_cores(void) {
  cpu_set_t allowed;
  long count = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : sysconf(_SC_NPROCESSORS_ONLN);
  return count > 1 ? (int)count : 1;
}

void newswire_name_thread(const char *name) {
  char short_name[16];
  strncpy(short_name, name, sizeof short_name - 1);
  short_name[sizeof short_name - 1] = 0;
  pthread_setname_np(pthread_self(), short_name);
}

static int numeric(const struct sockaddr_storage *address, socklen_t length, char *host, size_t size, int *port) {
  const struct sockaddr_in6 *six = address->ss_family == AF_INET6 ? (const struct sockaddr_in6 *)address : NULL;
  *port = ntohs(six ? six->sin6_port : ((const struct sockaddr_in *)address)->sin_port);
  // A listener on [::] sees IPv4 callers as ::ffff:a.b.c.d.
  if (six && IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
    return inet_ntop(AF_INET, &six->sin6_addr.s6_addr[12], host, (socklen_t)size) ? 0 : -EINVAL;
  int failure = getnameinfo((const struct sockaddr *)address, length, host, (socklen_t)size, NULL, 0, NI_NUMERICHOST);
  return failure ? -EINVAL : 0;
}

int newswire_peer_address(int fd, char *host, size_t host_size, int *port) {
  struct sockaddr_storage address;
  socklen_t length = sizeof address;
  if (getpeername(fd, (struct sockaddr *)&address, &length) != 0) return -errno;
  return numeric(&address, length, host, host_size, port);
}

int newswire_local_address(int fd, char *host, size_t host_size, int *port) {
  struct sockaddr_storage address;
  socklen_t length = sizeof address;
  if (getsockname(fd, (struct sockaddr *)&address, &length) != 0) return -errno;
  return numeric(&address, length, host, host_size, port);
}

static enum newswire_file_system kind_of_ext4(const char *folder) {
  struct stat file;
  if (stat(folder, &file) != 0) return newswire_file_system_local;
  char path[PATH_MAX], device[PATH_MAX] = "", task[8] = "";
  snprintf(path, sizeof path, "/sys/dev/block/%u:%u", major(file.st_dev), minor(file.st_dev));
  if (readlink(path, device, sizeof device - 1) < 0) return newswire_file_system_local;
  snprintf(path, sizeof path, "/sys/fs/ext4/%s/journal_task", basename(device));
  int attribute = open(path, O_RDONLY | O_CLOEXEC);
  if (attribute < 0) return newswire_file_system_local;
  ssize_t count = read(attribute, task, sizeof task - 1);
  close(attribute);
  if (count <= 0) return newswire_file_system_local;
  return strcmp(task, "<none>\n") == 0 ? newswire_file_system_ext4_without_journal : newswire_file_system_journaled;
}

enum newswire_file_system newswire_file_system_of(const char *path) {
  enum { zfs_magic = 0x2fc12fc1 };
  struct statfs system;
  if (statfs(path, &system) != 0) return newswire_file_system_other;
  switch ((uint32_t)system.f_type) {
  case EXT4_SUPER_MAGIC:
    return kind_of_ext4(path);
  case XFS_SUPER_MAGIC:
  case BTRFS_SUPER_MAGIC:
    return newswire_file_system_journaled;
  case OVERLAYFS_SUPER_MAGIC:
    return newswire_file_system_overlay;
  case NFS_SUPER_MAGIC:
    return newswire_file_system_nfs;
  case F2FS_SUPER_MAGIC:
  case zfs_magic:
  case TMPFS_MAGIC:
  case RAMFS_MAGIC:
    return newswire_file_system_local;
  default:
    return newswire_file_system_other;
  }
}

int newswire_sync_file_system(int fd, int flushes_again) {
  if (syncfs(fd) != 0) return -errno;
  if (flushes_again && fsync(fd) != 0) return -errno;
  // A file system that became read-only after an error syncs nothing, which older kernels report as success.
  struct statvfs status;
  if (fstatvfs(fd, &status) != 0) return -errno;
  return status.f_flag & ST_RDONLY ? -EROFS : 0;
}

int newswire_swap_names(const char *path, const char *other) {
  return renameat2(AT_FDCWD, path, AT_FDCWD, other, RENAME_EXCHANGE) == 0 ? 0 : -errno;
}

int newswire_begin_sync(int fd) {
  // Without memory, pages stay dirty for the sync that follows.
  int result = sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
  return result == 0 || errno == ENOSYS || errno == ENOMEM ? 0 : -errno;
}

void newswire_dismiss_failed_write_back(int fd) { (void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE); }

// Added in Linux 6.5, with the same number on every architecture. The system's headers may be older.
#ifndef SYS_cachestat
#define SYS_cachestat 451
#endif

static int waits_for_disk(int fd, int64_t offset) {
  char byte;
  struct iovec part = {&byte, 1};
  return preadv2(fd, &part, 1, offset, RWF_NOWAIT) < 0 && errno == EAGAIN;
}

// The number of pages that these bytes lack in the page cache; negative if the system cannot tell.
static int64_t missing_pages(int fd, int64_t first, int64_t last) {
  int64_t page = sysconf(_SC_PAGESIZE);
  struct { uint64_t offset, count; } range = {(uint64_t)first, (uint64_t)(last - first + 1)};
  struct { uint64_t cached, dirty, written_back, evicted, recently_evicted; } pages;
  if (syscall(SYS_cachestat, fd, &range, &pages, 0) != 0) return -1;
  return last / page - first / page + 1 - (int64_t)pages.cached;
}

int newswire_is_cached(int fd, int64_t offset, size_t count) {
  if (count == 0) return 1;
  int64_t last = offset + (int64_t)count - 1;
  int64_t missing = missing_pages(fd, offset, last);
  // On a busy processor, cachestat now and then overlooks pages, even locked ones (seen with Linux 7.3).
  if (missing > 0) missing = missing_pages(fd, offset, last);
  if (missing > 0 || (missing < 0 && waits_for_disk(fd, offset))) return 0;
  // cachestat also counts pages that are still being read. They arrive in order, so checking the last one is enough.
  return !waits_for_disk(fd, last);
}

size_t newswire_read_cached(int fd, int64_t offset, void *target, size_t count, int is_there) {
  struct iovec part = {target, count};
  ssize_t result = preadv2(fd, &part, 1, offset, RWF_NOWAIT);
  if (result < 0 && errno == EOPNOTSUPP && is_there) result = pread(fd, target, count, offset);
  return result < 0 ? 0 : (size_t)result;
}

int newswire_end_with_parent(int parent, int signal) {
  if (prctl(PR_SET_PDEATHSIG, signal) != 0) return -errno;
  // The parent may already have ended.
  return getppid() == parent ? 0 : -ESRCH;
}

void newswire_yield_to_others(void) {
  // Affects only this thread. Failures are ignored.
  setpriority(PRIO_PROCESS, (id_t)syscall(SYS_gettid), 10);
  const int who_process = 1, best_effort = 2, last_level = 7;
  syscall(SYS_ioprio_set, who_process, 0, best_effort << 13 | last_level);
}
