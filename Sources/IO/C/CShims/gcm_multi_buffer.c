#define _GNU_SOURCE 1
#include "gcm.h"

#if __has_include(<intel-ipsec-mb.h>)
#define NO_COMPAT_IMB_API_053
#include <intel-ipsec-mb.h>
#endif

// The library exists only for x86-64, and has had a self-test since 1.3.
#ifdef IMB_FEATURE_SELF_TEST_PASS
#include <dlfcn.h>
#include <link.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

/// The library's functions for one key size.
typedef struct {
  aes_gcm_pre_t expand;
  aes_gcm_init_t begin;
  aes_gcm_enc_dec_update_t encrypt, decrypt;
  aes_gcm_enc_dec_finalize_t end_encrypting, end_decrypting;
} Algorithm;

static Algorithm aes128, aes256;

typedef struct {
  _Alignas(64) struct gcm_key_data key;
  struct gcm_context_data record;
  const Algorithm *algorithm;
} State;

static void *create(const uint8_t *key, size_t bytes) {
  State *state = aligned_alloc(_Alignof(State), sizeof(State));
  if (!state) return NULL;
  *state = (State){.algorithm = bytes == 16 ? &aes128 : &aes256};
  state->algorithm->expand(key, &state->key);
  return state;
}

static void destroy(void *state) {
  explicit_bzero(state, sizeof(State));
  free(state);
}

static bool begin(void *opaque, const uint8_t *nonce, const uint8_t *header, size_t bytes) {
  State *state = opaque;
  state->algorithm->begin(&state->key, &state->record, nonce, header, bytes);
  return true;
}

static bool update(void *opaque, bool encrypts, uint8_t *output, const uint8_t *input, size_t bytes) {
  State *state = opaque;
  (encrypts ? state->algorithm->encrypt : state->algorithm->decrypt)(&state->key, &state->record, output, input, bytes);
  return true;
}

static bool end(void *opaque, bool encrypts, uint8_t *tag) {
  State *state = opaque;
  const Algorithm *algorithm = state->algorithm;
  (encrypts ? algorithm->end_encrypting : algorithm->end_decrypting)(&state->key, &state->record, tag, TAG_BYTES);
  return true;
}

/// Unmaps the pages of the code that contains `function`; those that are needed come back. The library's self-test
/// touches megabytes of algorithms that are never used again.
static int release_code(struct dl_phdr_info *object, size_t size, void *function) {
  for (const ElfW(Phdr) *segment = object->dlpi_phdr; segment < object->dlpi_phdr + object->dlpi_phnum; segment++) {
    const uintptr_t start = object->dlpi_addr + segment->p_vaddr;
    if (segment->p_type != PT_LOAD || (uintptr_t)function - start >= segment->p_memsz) continue;
    madvise((void *)start, segment->p_memsz, MADV_DONTNEED);
    return 1;
  }
  return 0;
}

/// Lets the library choose its functions for this processor. It must have the version of its header, and pass its
/// self-test.
const GCMLibrary *newswire_load_multi_buffer(void) {
  static const GCMLibrary library = {"Intel Multi-Buffer Crypto " IMB_VERSION_STR, create, destroy, begin, update, end};
  void *handle = dlopen("libIPSec_MB.so.1", RTLD_NOW | RTLD_LOCAL);
  if (!handle) return NULL;
#define LOAD(name) __typeof__(name) *name = dlsym(handle, #name)
  LOAD(imb_get_version);
  LOAD(alloc_mb_mgr);
  LOAD(init_mb_mgr_auto);
  LOAD(free_mb_mgr);
  if (!imb_get_version || imb_get_version() != IMB_VERSION_NUM) return NULL;
  IMB_MGR *all = alloc_mb_mgr(0);
  if (!all) return NULL;
  init_mb_mgr_auto(all, NULL);
  aes128 = (Algorithm){all->gcm128_pre, all->gcm128_init, all->gcm128_enc_update, all->gcm128_dec_update,
                       all->gcm128_enc_finalize, all->gcm128_dec_finalize};
  aes256 = (Algorithm){all->gcm256_pre, all->gcm256_init, all->gcm256_enc_update, all->gcm256_dec_update,
                       all->gcm256_enc_finalize, all->gcm256_dec_finalize};
  const uint64_t needed = IMB_CPUFLAGS_SSE | IMB_FEATURE_SELF_TEST_PASS;
  const bool works = (all->features & needed) == needed;
  free_mb_mgr(all);
  dl_iterate_phdr(release_code, (void *)aes128.expand);
  return works ? &library : NULL;
}
#else
const GCMLibrary *newswire_load_multi_buffer(void) { return NULL; }
#endif
