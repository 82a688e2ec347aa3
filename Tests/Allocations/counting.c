// Counts how often a process takes memory: preloaded, it adds to the number in the file ALLOCATIONS_FOLDER/PID.
// OpenSSL is left out.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <malloc.h>
#include <openssl/crypto.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

// Calls the function of this name that the process would use otherwise.
#define NEXT(name, ...)                        \
  static __typeof__(name) *next;               \
  if (!next) next = dlsym(RTLD_NEXT, #name);   \
  return next(__VA_ARGS__)

static _Atomic long unseen;
static _Atomic long *count = &unseen;

static void *openssl_malloc(size_t size, const char *file, int line) {
  (void)file, (void)line;
  NEXT(malloc, size);
}

static void *openssl_realloc(void *piece, size_t size, const char *file, int line) {
  (void)file, (void)line;
  NEXT(realloc, piece, size);
}

__attribute__((constructor)) static void begin(void) {
  CRYPTO_set_mem_functions(openssl_malloc, openssl_realloc, NULL);
  const char *folder = getenv("ALLOCATIONS_FOLDER");
  char path[4096];
  if (folder == NULL) return;
  snprintf(path, sizeof path, "%s/%d", folder, (int)getpid());
  int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0) return;
  if (ftruncate(file, sizeof *count) == 0) {
    void *shared = mmap(NULL, sizeof *count, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (shared != MAP_FAILED) count = shared;
  }
  close(file);
}

static void add(void) { atomic_fetch_add_explicit(count, 1, memory_order_relaxed); }

void *malloc(size_t size) {
  add();
  NEXT(malloc, size);
}

void *calloc(size_t number, size_t size) {
  add();
  NEXT(calloc, number, size);
}

void *realloc(void *piece, size_t size) {
  add();
  NEXT(realloc, piece, size);
}

void *memalign(size_t alignment, size_t size) {
  add();
  NEXT(memalign, alignment, size);
}

void *aligned_alloc(size_t alignment, size_t size) { return memalign(alignment, size); }

int posix_memalign(void **piece, size_t alignment, size_t size) {
  add();
  NEXT(posix_memalign, piece, alignment, size);
}
