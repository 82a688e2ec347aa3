// Makes a disk fail: calls on files below AILING_ROOT end with an error while the file AILING_CONTROL says so.
//
// The control file holds the kinds of calls that fail: "sync", "write", "read", "cut", "open", "make" (a file or folder),
// "rename", "remove", "list", "look". With "once" in it the first call that fails removes it, so that the next one works
// again, as a disk does that hides what it has lost. With "hang", they wait until the file is gone instead. With "inode=N",
// only calls on that open file fail; with "one-in=N", only random ones. "error=N" is another one than EIO. With
// "slow=N", they succeed after a random time of up to N ms. With "late=N", they fail after N ms.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static int is_below_root(int fd, const char *path) {
  const char *root = getenv("AILING_ROOT");
  char link[64], found[4096];
  if (path == NULL) {
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    long count = syscall(SYS_readlink, link, found, sizeof found - 1);
    if (count <= 0) return 0;
    found[count] = 0;
    path = found;
  }
  return root != NULL && strncmp(path, root, strlen(root)) == 0;
}

static unsigned long long number(const char *words, const char *name, unsigned long long otherwise) {
  const char *place = strstr(words, name);
  return place == NULL ? otherwise : strtoull(place + strlen(name), NULL, 10);
}

static unsigned random_below(unsigned long long end) {
  unsigned chance = 0;
  return getrandom(&chance, sizeof chance, 0) > 0 ? chance % end : 0;
}

static int is_chosen(int fd, const char *words) {
  unsigned long long inode = number(words, "inode=", 0);
  struct stat status;
  if (inode != 0 && (fstat(fd, &status) != 0 || status.st_ino != inode)) return 0;
  return random_below(number(words, "one-in=", 1)) == 0;
}

/// The file is named by `path`, or else by `fd`. `flags` are those of `preadv2`.
static int fails_with_flags(const char *call, int fd, const char *path, int flags) {
  const char *control = getenv("AILING_CONTROL");
  char words[256];
  if (control == NULL) return 0;
  int error = errno;
  int file = (int)syscall(SYS_openat, AT_FDCWD, control, O_RDONLY | O_CLOEXEC);
  errno = error;
  if (file < 0) return 0;
  long count = syscall(SYS_read, file, words, sizeof words - 1);
  syscall(SYS_close, file);
  if (count <= 0) return 0;
  words[count] = 0;
  if (strstr(words, call) == NULL || !is_below_root(fd, path) || !is_chosen(fd, words)) return 0;
  if (strstr(words, "hang") != NULL) {
    // Event loops make such reads, which never wait for a disk.
    if (flags & RWF_NOWAIT) {
      errno = EAGAIN;
      return 1;
    }
    while (syscall(SYS_faccessat, AT_FDCWD, control, F_OK) == 0) usleep(20000);
    return 0;
  }
  if (strstr(words, "slow=") != NULL) {
    usleep(random_below(1000 * number(words, "slow=", 1)));
    return 0;
  }
  if (strstr(words, "once") != NULL && syscall(SYS_unlinkat, AT_FDCWD, control, 0) != 0) return 0;
  if (strstr(words, "late=") != NULL && !(flags & RWF_NOWAIT)) usleep(1000 * number(words, "late=", 0));
  errno = (int)number(words, "error=", EIO);
  return 1;
}

static int fails(const char *call, int fd, const char *path) { return fails_with_flags(call, fd, path, 0); }

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define ON_FILE(call, name, ...) return fails(call, fd, NULL) ? -1 : REAL(name)(fd, ##__VA_ARGS__)
#define ON_PATH(call, name, ...) return fails(call, -1, path) ? -1 : REAL(name)(path, ##__VA_ARGS__)

ssize_t pwritev(int fd, const struct iovec *parts, int count, off_t at) { ON_FILE("write", pwritev, parts, count, at); }
ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) { ON_FILE("write", pwrite, bytes, count, at); }
ssize_t pread(int fd, void *bytes, size_t count, off_t at) { ON_FILE("read", pread, bytes, count, at); }
// A disk that cannot be read has nothing in the page cache either.
ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t at, int flags) {
  return fails_with_flags("read", fd, NULL, flags) ? -1 : REAL(preadv2)(fd, parts, count, at, flags);
}
int fdatasync(int fd) { ON_FILE("sync", fdatasync); }
int syncfs(int fd) { ON_FILE("sync", syncfs); }
int fsync(int fd) { ON_FILE("sync", fsync); }
int ftruncate(int fd, off_t size) { ON_FILE("cut", ftruncate, size); }
int mkdir(const char *path, mode_t mode) { ON_PATH("make", mkdir, mode); }
int rename(const char *path, const char *to) { ON_PATH("rename", rename, to); }
int unlink(const char *path) { ON_PATH("remove", unlink); }
int rmdir(const char *path) { ON_PATH("remove", rmdir); }
int stat(const char *path, struct stat *status) { ON_PATH("look", stat, status); }
int statvfs(const char *path, struct statvfs *status) { ON_PATH("look", statvfs, status); }
int access(const char *path, int mode) { ON_PATH("look", access, mode); }
DIR *opendir(const char *path) { return fails("list", -1, path) ? NULL : REAL(opendir)(path); }

int renameat2(int folder, const char *path, int to_folder, const char *to, unsigned flags) {
  return fails("rename", -1, path) ? -1 : REAL(renameat2)(folder, path, to_folder, to, flags);
}

int open(const char *path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  unsigned mode = flags & O_CREAT ? va_arg(arguments, unsigned) : 0;
  va_end(arguments);
  if (fails("open", -1, path) || (flags & O_CREAT && fails("make", -1, path))) return -1;
  // Allocators open files while `dlsym` could not allocate yet.
  return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}
