// cached_disk IMAGE FILE SEED: a disk with a volatile write cache, served as FILE for a loop device.
//
// Writes reach IMAGE only with a flush. A byte on the standard input cuts the power at the next flush: it is the percentage
// of the cached blocks that still get there. That flush hangs until the input ends, and later ones do nothing.
//
// After SIGUSR1, one of the next writes that contain 128 times `!` fails. The file system's own blocks have none.
#define _GNU_SOURCE
#define FUSE_USE_VERSION 31
#include <err.h>
#include <errno.h>
#include <fuse3/fuse.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { block_bytes = 4096 };

static size_t disk_bytes;
/// Two mappings of the image. Changes to `cached` stay in this process.
static char *durable, *cached;
static bool *is_dirty;
static size_t *dirty, dirty_count;
static bool has_power = true;
static atomic_bool is_failing;
/// Held by each write and flush.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static int describe(const char *path, struct stat *status, struct fuse_file_info *file) {
  (void)path, (void)file;
  *status = (struct stat){.st_mode = S_IFREG | 0600, .st_nlink = 1, .st_size = (off_t)disk_bytes};
  return 0;
}

static int open_disk(const char *path, struct fuse_file_info *file) {
  (void)path;
  file->direct_io = true;
  return 0;
}

static int read_disk(const char *path, char *bytes, size_t count, off_t offset, struct fuse_file_info *file) {
  (void)path, (void)file;
  memcpy(bytes, cached + offset, count);
  return (int)count;
}

static void begin_failing(int number) {
  (void)number;
  is_failing = true;
}

static bool fails(const char *bytes, size_t count) {
  char mark[128];
  memset(mark, '!', sizeof mark);
  return is_failing && rand() % 4 == 0 && memmem(bytes, count, mark, sizeof mark) && atomic_exchange(&is_failing, false);
}

static int write_disk(const char *path, const char *bytes, size_t count, off_t offset, struct fuse_file_info *file) {
  (void)path, (void)file;
  if (fails(bytes, count)) return -EIO;
  // As on a real disk, small writes overtake large ones. In their order, they would hide a flush that comes too early.
  if (count > 8 * block_bytes) usleep(2000);
  pthread_mutex_lock(&lock);
  memcpy(cached + offset, bytes, count);
  for (size_t block = offset / block_bytes; block * block_bytes < offset + count; block++) {
    if (!is_dirty[block]) dirty[dirty_count++] = block;
    is_dirty[block] = true;
  }
  pthread_mutex_unlock(&lock);
  return (int)count;
}

static void write_back(int percentage) {
  while (dirty_count > 0) {
    size_t block = dirty[--dirty_count];
    is_dirty[block] = false;
    if (rand() % 100 < percentage) memcpy(durable + block * block_bytes, cached + block * block_bytes, block_bytes);
  }
}

static int flush_disk(const char *path, int is_data_only, struct fuse_file_info *file) {
  (void)path, (void)is_data_only, (void)file;
  pthread_mutex_lock(&lock);
  if (has_power) {
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    unsigned char percentage = 100;
    has_power = poll(&input, 1, 0) != 1 || read(input.fd, &percentage, 1) != 1;
    write_back(percentage);
    if (!has_power) poll(&input, 1, -1);
  }
  pthread_mutex_unlock(&lock);
  return 0;
}

int main(int count, char **words) {
  if (count != 4) errx(2, "usage: cached_disk IMAGE FILE SEED");
  int image = open(words[1], O_RDWR);
  if (image < 0) err(1, "%s", words[1]);
  disk_bytes = (size_t)lseek(image, 0, SEEK_END);
  durable = mmap(NULL, disk_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, image, 0);
  cached = mmap(NULL, disk_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_NORESERVE, image, 0);
  is_dirty = calloc(disk_bytes / block_bytes, sizeof *is_dirty);
  dirty = calloc(disk_bytes / block_bytes, sizeof *dirty);
  if (durable == MAP_FAILED || cached == MAP_FAILED || !is_dirty || !dirty) err(1, "%s", words[1]);
  signal(SIGUSR1, begin_failing);
  srand((unsigned)atoi(words[3]));

  struct fuse_operations operations = {
      .getattr = describe, .open = open_disk, .read = read_disk, .write = write_disk, .fsync = flush_disk};
  // In the foreground.
  char *arguments[] = {words[0], "-f", "-omax_idle_threads=10", words[2]};
  return fuse_main(4, arguments, &operations, NULL);
}
