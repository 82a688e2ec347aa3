#define _GNU_SOURCE 1
#include "shims_cipher.h"

#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <pthread.h>

#define PROVIDER "newswire"
#define PREFERRED "?provider=" PROVIDER

/// The library context with the provider; NULL to use OpenSSL as it is. It is not the default context, because a
/// program that uses the client library may need AES-GCM in ways that TLS does not.
static OSSL_LIB_CTX *library;
static pthread_once_t once = PTHREAD_ONCE_INIT;

#if __has_include(<intel-ipsec-mb.h>)
#define NO_COMPAT_IMB_API_053
#include <intel-ipsec-mb.h>
#endif

// The library exists only for x86-64, and has had a self-test since 1.3. Later versions of OpenSSL contain its code.
#if defined(IMB_FEATURE_SELF_TEST_PASS) && OPENSSL_VERSION_MAJOR == 3 && OPENSSL_VERSION_MINOR == 0
#include <dlfcn.h>
#include <link.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define LIBRARY_NAME "Intel Multi-Buffer Crypto " IMB_VERSION_STR

enum { NONCE_BYTES = 12, TAG_BYTES = 16 };

/// The library's functions for one key size.
typedef struct {
  size_t key_bytes;
  aes_gcm_pre_t expand;
  aes_gcm_init_t begin;
  aes_gcm_enc_dec_update_t encrypt, decrypt;
  aes_gcm_enc_dec_finalize_t end_encrypting, end_decrypting;
} Algorithm;

static Algorithm aes128, aes256;

/// One direction of a connection. It accepts only the order in which TLS 1.3 processes a record: nonce, header,
/// content, end. So no nonce is used twice.
typedef struct {
  _Alignas(64) struct gcm_key_data key;
  struct gcm_context_data record;
  const Algorithm *algorithm;
  enum { AWAITS_NONCE, AWAITS_HEADER, AWAITS_CONTENT } stage;
  bool encrypts, has_key, has_tag;
  uint8_t nonce[NONCE_BYTES];
  /// Encrypting: the tag of the last record. Decrypting: the tag that the current record claims.
  uint8_t tag[TAG_BYTES];
} Cipher;

static void *create(const Algorithm *algorithm) {
  Cipher *cipher = aligned_alloc(_Alignof(Cipher), sizeof(Cipher));
  if (cipher) *cipher = (Cipher){.algorithm = algorithm};
  return cipher;
}

static void destroy(Cipher *cipher) {
  if (cipher) OPENSSL_cleanse(cipher, sizeof *cipher);
  free(cipher);
}

static bool is(const OSSL_PARAM *parameter, const char *key) { return strcmp(parameter->key, key) == 0; }

static bool holds_tag(const OSSL_PARAM *parameter) {
  return parameter->data_type == OSSL_PARAM_OCTET_STRING && parameter->data && parameter->data_size == TAG_BYTES;
}

static int set_state(Cipher *cipher, const OSSL_PARAM *parameter) {
  for (; parameter && parameter->key; parameter++) {
    size_t bytes;
    if (is(parameter, OSSL_CIPHER_PARAM_AEAD_TAG) && holds_tag(parameter) && !cipher->encrypts) {
      memcpy(cipher->tag, parameter->data, TAG_BYTES);
      cipher->has_tag = true;
    } else if (!is(parameter, OSSL_CIPHER_PARAM_IVLEN) || !OSSL_PARAM_get_size_t(parameter, &bytes) ||
               bytes != NONCE_BYTES) {
      return 0;
    }
  }
  return 1;
}

static int get_state(Cipher *cipher, OSSL_PARAM *parameter) {
  for (; parameter && parameter->key; parameter++) {
    int is_set = 0;
    if (is(parameter, OSSL_CIPHER_PARAM_AEAD_TAG)) {
      is_set = cipher->encrypts && cipher->has_tag && OSSL_PARAM_set_octet_string(parameter, cipher->tag, TAG_BYTES);
    } else if (is(parameter, OSSL_CIPHER_PARAM_IVLEN)) {
      is_set = OSSL_PARAM_set_size_t(parameter, NONCE_BYTES);
    } else if (is(parameter, OSSL_CIPHER_PARAM_KEYLEN)) {
      is_set = OSSL_PARAM_set_size_t(parameter, cipher->algorithm->key_bytes);
    }
    if (!is_set) return 0;
  }
  return 1;
}

static int begin(Cipher *cipher, bool encrypts, const uint8_t *key, size_t key_bytes, const uint8_t *nonce,
                 size_t nonce_bytes, const OSSL_PARAM *parameters) {
  cipher->encrypts = encrypts;
  cipher->has_tag = false;
  cipher->stage = AWAITS_NONCE;
  if ((key && key_bytes != cipher->algorithm->key_bytes) || (nonce && nonce_bytes != NONCE_BYTES)) return 0;
  if (key) {
    cipher->algorithm->expand(key, &cipher->key);
    cipher->has_key = true;
  }
  if (nonce) {
    memcpy(cipher->nonce, nonce, NONCE_BYTES);
    cipher->stage = AWAITS_HEADER;
  }
  return set_state(cipher, parameters);
}

static int begin_encrypting(Cipher *cipher, const uint8_t *key, size_t key_bytes, const uint8_t *nonce,
                            size_t nonce_bytes, const OSSL_PARAM *parameters) {
  return begin(cipher, true, key, key_bytes, nonce, nonce_bytes, parameters);
}

static int begin_decrypting(Cipher *cipher, const uint8_t *key, size_t key_bytes, const uint8_t *nonce,
                            size_t nonce_bytes, const OSSL_PARAM *parameters) {
  return begin(cipher, false, key, key_bytes, nonce, nonce_bytes, parameters);
}

/// Without `output`, the input is the record's header, which is only authenticated.
static int update(Cipher *cipher, uint8_t *output, size_t *count, size_t room, const uint8_t *input, size_t bytes) {
  const Algorithm *algorithm = cipher->algorithm;
  if (!output) {
    if (cipher->stage != AWAITS_HEADER || !cipher->has_key || !input) return 0;
    algorithm->begin(&cipher->key, &cipher->record, cipher->nonce, input, bytes);
    cipher->stage = AWAITS_CONTENT;
  } else {
    if (cipher->stage != AWAITS_CONTENT || room < bytes || (!input && bytes > 0)) return 0;
    (cipher->encrypts ? algorithm->encrypt : algorithm->decrypt)(&cipher->key, &cipher->record, output, input, bytes);
  }
  *count = bytes;
  return 1;
}

static int end(Cipher *cipher, uint8_t *output, size_t *count, size_t room) {
  if (cipher->stage != AWAITS_CONTENT) return 0;
  cipher->stage = AWAITS_NONCE;
  *count = 0;
  if (cipher->encrypts) {
    cipher->algorithm->end_encrypting(&cipher->key, &cipher->record, cipher->tag, TAG_BYTES);
    cipher->has_tag = true;
    return 1;
  }
  uint8_t computed[TAG_BYTES];
  cipher->algorithm->end_decrypting(&cipher->key, &cipher->record, computed, TAG_BYTES);
  return cipher->has_tag && CRYPTO_memcmp(computed, cipher->tag, TAG_BYTES) == 0;
}

static int describe(const Algorithm *algorithm, OSSL_PARAM *parameter) {
  for (; parameter->key; parameter++) {
    size_t value = 0;
    if (is(parameter, OSSL_CIPHER_PARAM_KEYLEN)) value = algorithm->key_bytes;
    if (is(parameter, OSSL_CIPHER_PARAM_IVLEN)) value = NONCE_BYTES;
    if (is(parameter, OSSL_CIPHER_PARAM_MODE)) value = EVP_CIPH_GCM_MODE;
    if (is(parameter, OSSL_CIPHER_PARAM_BLOCK_SIZE) || is(parameter, OSSL_CIPHER_PARAM_AEAD) ||
        is(parameter, OSSL_CIPHER_PARAM_CUSTOM_IV)) {
      value = 1;
    }
    if (!OSSL_PARAM_set_size_t(parameter, value)) return 0;
  }
  return 1;
}

#define FUNCTION(id, function) {OSSL_FUNC_##id, (void (*)(void))function}

#define CIPHER(name)                                                                          \
  static void *create_##name(void *provider) { return create(&name); }                        \
  static int describe_##name(OSSL_PARAM *parameters) { return describe(&name, parameters); }  \
  static const OSSL_DISPATCH functions_##name[] = {                                           \
      FUNCTION(CIPHER_NEWCTX, create_##name),          FUNCTION(CIPHER_FREECTX, destroy),     \
      FUNCTION(CIPHER_ENCRYPT_INIT, begin_encrypting), FUNCTION(CIPHER_UPDATE, update),       \
      FUNCTION(CIPHER_DECRYPT_INIT, begin_decrypting), FUNCTION(CIPHER_FINAL, end),           \
      FUNCTION(CIPHER_GET_CTX_PARAMS, get_state),      FUNCTION(CIPHER_SET_CTX_PARAMS, set_state), \
      FUNCTION(CIPHER_GET_PARAMS, describe_##name),    {0}};

CIPHER(aes128)
CIPHER(aes256)

static const OSSL_ALGORITHM *offer(void *provider, int operation, int *is_volatile) {
  static const OSSL_ALGORITHM ciphers[] = {
      {"AES-128-GCM:id-aes128-GCM", "provider=" PROVIDER, functions_aes128},
      {"AES-256-GCM:id-aes256-GCM", "provider=" PROVIDER, functions_aes256},
      {0}};
  *is_volatile = 0;
  return operation == OSSL_OP_CIPHER ? ciphers : NULL;
}

static int start_provider(const OSSL_CORE_HANDLE *core, const OSSL_DISPATCH *given, const OSSL_DISPATCH **offered,
                          void **provider) {
  static const OSSL_DISPATCH functions[] = {FUNCTION(PROVIDER_QUERY_OPERATION, offer), {0}};
  *offered = functions;
  return 1;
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

/// Loads the library and lets it choose its functions for this processor. False if it is missing, is another version
/// than its header, or has failed its self-test.
static bool load_algorithms(void) {
  void *handle = dlopen("libIPSec_MB.so.1", RTLD_NOW | RTLD_LOCAL);
  if (!handle) return false;
#define LOAD(name) __typeof__(name) *name = dlsym(handle, #name)
  LOAD(imb_get_version);
  LOAD(alloc_mb_mgr);
  LOAD(init_mb_mgr_auto);
  LOAD(free_mb_mgr);
  if (!imb_get_version || imb_get_version() != IMB_VERSION_NUM) return false;
  IMB_MGR *all = alloc_mb_mgr(0);
  if (!all) return false;
  init_mb_mgr_auto(all, NULL);
  aes128 = (Algorithm){16, all->gcm128_pre, all->gcm128_init, all->gcm128_enc_update, all->gcm128_dec_update,
                       all->gcm128_enc_finalize, all->gcm128_dec_finalize};
  aes256 = (Algorithm){32, all->gcm256_pre, all->gcm256_init, all->gcm256_enc_update, all->gcm256_dec_update,
                       all->gcm256_enc_finalize, all->gcm256_dec_finalize};
  const uint64_t needed = IMB_CPUFLAGS_SSE | IMB_FEATURE_SELF_TEST_PASS;
  const bool works = (all->features & needed) == needed;
  free_mb_mgr(all);
  dl_iterate_phdr(release_code, (void *)aes128.expand);
  return works;
}

static int is_ordinary(OSSL_PROVIDER *provider, void *unused) {
  const char *name = OSSL_PROVIDER_get0_name(provider);
  return strcmp(name, "default") == 0 || strcmp(name, "base") == 0 || strcmp(name, "legacy") == 0;
}

static void prepare(void) {
  // A machine that is configured for FIPS or for other providers keeps its choice.
  OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
  if (EVP_default_properties_is_fips_enabled(NULL) || !OSSL_PROVIDER_do_all(NULL, is_ordinary, NULL)) return;
  OSSL_LIB_CTX *own = load_algorithms() ? OSSL_LIB_CTX_new() : NULL;
  if (own && OSSL_PROVIDER_add_builtin(own, PROVIDER, start_provider) && OSSL_PROVIDER_load(own, "default") &&
      OSSL_PROVIDER_load(own, PROVIDER)) {
    library = own;
  } else {
    OSSL_LIB_CTX_free(own);
    ERR_clear_error();
  }
}
#else
#define LIBRARY_NAME ""
static void prepare(void) {}
#endif

SSL_CTX *newswire_tls_context(const SSL_METHOD *method) {
  pthread_once(&once, prepare);
  return SSL_CTX_new_ex(library, library ? PREFERRED : NULL, method);
}

EVP_CIPHER *newswire_tls_cipher(const char *name) {
  pthread_once(&once, prepare);
  return EVP_CIPHER_fetch(library, name, library ? PREFERRED : NULL);
}

const char *newswire_tls_cipher_source(void) {
  pthread_once(&once, prepare);
  return library ? LIBRARY_NAME : OpenSSL_version(OPENSSL_VERSION);
}
