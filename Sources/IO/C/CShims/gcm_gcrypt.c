#include "gcm.h"

#if __has_include(<gcrypt.h>)
#include <dlfcn.h>
#include <gcrypt.h>
#include <stdio.h>

#define EACH_FUNCTION(apply)                                                                         \
  apply(check_version) apply(control) apply(cipher_open) apply(cipher_close) apply(cipher_setkey)    \
  apply(cipher_setiv) apply(cipher_authenticate) apply(cipher_encrypt) apply(cipher_decrypt) apply(cipher_gettag)

#define DECLARE(name) static __typeof__(gcry_##name) *name;
EACH_FUNCTION(DECLARE)

static void *create(const uint8_t *key, size_t bytes) {
  gcry_cipher_hd_t state;
  if (cipher_open(&state, bytes == 16 ? GCRY_CIPHER_AES128 : GCRY_CIPHER_AES256, GCRY_CIPHER_MODE_GCM, 0)) return NULL;
  if (cipher_setkey(state, key, bytes) == 0) return state;
  cipher_close(state);
  return NULL;
}

static void destroy(void *state) { cipher_close(state); }

static bool begin(void *state, const uint8_t *nonce, const uint8_t *header, size_t bytes) {
  return cipher_setiv(state, nonce, NONCE_BYTES) == 0 && cipher_authenticate(state, header, bytes) == 0;
}

static bool update(void *state, bool encrypts, uint8_t *output, const uint8_t *input, size_t bytes) {
  return (encrypts ? cipher_encrypt : cipher_decrypt)(state, output, bytes, input, bytes) == 0;
}

static bool end(void *state, bool encrypts, uint8_t *tag) { return cipher_gettag(state, tag, TAG_BYTES) == 0; }

const GCMLibrary *newswire_load_gcrypt(void) {
  static char name[32];
  static const GCMLibrary library = {name, create, destroy, begin, update, end};
  void *handle = dlopen("libgcrypt.so.20", RTLD_NOW | RTLD_LOCAL);
  if (!handle) return NULL;
#define LOAD(name) if (!(name = dlsym(handle, "gcry_" #name))) return NULL;
  EACH_FUNCTION(LOAD)
  // Earlier versions do not use VAES. In FIPS mode, it does not encrypt under a nonce that it is given.
  const char *version = check_version("1.10.0");
  if (!version || control(GCRYCTL_FIPS_MODE_P, 0)) return NULL;
  snprintf(name, sizeof name, "Libgcrypt %s", version);
  return &library;
}
#else
const GCMLibrary *newswire_load_gcrypt(void) { return NULL; }
#endif
