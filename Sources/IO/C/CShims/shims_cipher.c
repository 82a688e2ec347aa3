#include "shims_cipher.h"

#include <openssl/core_dispatch.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/params.h>
#include <openssl/provider.h>
#include <pthread.h>
#include <string.h>

#include "gcm.h"

#ifdef __x86_64__
#include <cpuid.h>
#endif

#define PROVIDER "newswire"
#define PREFERRED "?provider=" PROVIDER

/// A library, and the context of OpenSSL in which it is a provider. That is not the default context, because a program that
/// uses the client library may need AES-GCM in ways that TLS does not.
typedef struct {
  const GCMLibrary *(*load)(void);
  /// It is used up to this version of OpenSSL 3.
  unsigned last_minor;
  bool is_tried;
  const GCMLibrary *library;
  /// NULL to use OpenSSL as it is.
  OSSL_LIB_CTX *context;
} Source;

static Source sources[] = {
    [NEWSWIRE_GCM_OPENSSL] = {.is_tried = true},
    // Later versions have code of their own for AVX-512.
    [NEWSWIRE_GCM_MULTI_BUFFER] = {newswire_load_multi_buffer, .last_minor = 0},
    // None so far has any for VAES alone. Whether later ones call a provider in the same way is not known.
    [NEWSWIRE_GCM_GCRYPT] = {newswire_load_gcrypt, .last_minor = 5}};
/// The library whose provider is being started. OpenSSL passes no argument to it.
static const GCMLibrary *starting;
/// Guards `sources` and `starting`.
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

/// One direction of a connection. It accepts only the order in which TLS 1.3 processes a record: nonce, header,
/// content, end. So no nonce is used twice.
typedef struct {
  const GCMLibrary *library;
  size_t key_bytes;
  /// NULL without a key.
  void *state;
  enum { AWAITS_NONCE, AWAITS_HEADER, AWAITS_CONTENT } stage;
  bool encrypts, has_tag;
  uint8_t nonce[NONCE_BYTES];
  /// Encrypting: the tag of the last record. Decrypting: the tag that the current record claims.
  uint8_t tag[TAG_BYTES];
} Cipher;

static void *create(const GCMLibrary *library, size_t key_bytes) {
  Cipher *cipher = OPENSSL_malloc(sizeof(Cipher));
  if (cipher) *cipher = (Cipher){library, key_bytes};
  return cipher;
}

static void destroy(Cipher *cipher) {
  if (cipher && cipher->state) cipher->library->destroy(cipher->state);
  OPENSSL_clear_free(cipher, sizeof(Cipher));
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
      is_set = OSSL_PARAM_set_size_t(parameter, cipher->key_bytes);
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
  if ((key && key_bytes != cipher->key_bytes) || (nonce && nonce_bytes != NONCE_BYTES)) return 0;
  if (key) {
    if (cipher->state) cipher->library->destroy(cipher->state);
    cipher->state = cipher->library->create(key, key_bytes);
    if (!cipher->state) return 0;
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
  if (!output) {
    if (cipher->stage != AWAITS_HEADER || !cipher->state || !input) return 0;
    if (!cipher->library->begin(cipher->state, cipher->nonce, input, bytes)) return 0;
    cipher->stage = AWAITS_CONTENT;
  } else {
    if (cipher->stage != AWAITS_CONTENT || room < bytes || (!input && bytes > 0)) return 0;
    if (!cipher->library->update(cipher->state, cipher->encrypts, output, input, bytes)) return 0;
  }
  *count = bytes;
  return 1;
}

static int end(Cipher *cipher, uint8_t *output, size_t *count, size_t room) {
  if (cipher->stage != AWAITS_CONTENT) return 0;
  cipher->stage = AWAITS_NONCE;
  *count = 0;
  if (cipher->encrypts) return cipher->has_tag = cipher->library->end(cipher->state, true, cipher->tag);
  uint8_t computed[TAG_BYTES];
  return cipher->library->end(cipher->state, false, computed) && cipher->has_tag &&
         CRYPTO_memcmp(computed, cipher->tag, TAG_BYTES) == 0;
}

static int describe(size_t key_bytes, OSSL_PARAM *parameter) {
  for (; parameter->key; parameter++) {
    size_t value = 0;
    if (is(parameter, OSSL_CIPHER_PARAM_KEYLEN)) value = key_bytes;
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

#define CIPHER(name, bytes)                                                                   \
  static void *create_##name(void *library) { return create(library, bytes); }                \
  static int describe_##name(OSSL_PARAM *parameters) { return describe(bytes, parameters); }  \
  static const OSSL_DISPATCH functions_##name[] = {                                           \
      FUNCTION(CIPHER_NEWCTX, create_##name),          FUNCTION(CIPHER_FREECTX, destroy),     \
      FUNCTION(CIPHER_ENCRYPT_INIT, begin_encrypting), FUNCTION(CIPHER_UPDATE, update),       \
      FUNCTION(CIPHER_DECRYPT_INIT, begin_decrypting), FUNCTION(CIPHER_FINAL, end),           \
      FUNCTION(CIPHER_GET_CTX_PARAMS, get_state),      FUNCTION(CIPHER_SET_CTX_PARAMS, set_state), \
      FUNCTION(CIPHER_GET_PARAMS, describe_##name),    {0}};

CIPHER(aes128, 16)
CIPHER(aes256, 32)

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
  *provider = (void *)starting;
  return 1;
}

static int is_ordinary(OSSL_PROVIDER *provider, void *unused) {
  const char *name = OSSL_PROVIDER_get0_name(provider);
  return strcmp(name, "default") == 0 || strcmp(name, "base") == 0 || strcmp(name, "legacy") == 0;
}

static void prepare(Source *source) {
  source->is_tried = true;
  // A program may run with another version than it was built with.
  if (OPENSSL_version_major() != 3 || OPENSSL_version_minor() > source->last_minor) return;
  // A machine that is configured for FIPS or for other providers keeps its choice.
  OPENSSL_init_crypto(OPENSSL_INIT_LOAD_CONFIG, NULL);
  if (EVP_default_properties_is_fips_enabled(NULL) || !OSSL_PROVIDER_do_all(NULL, is_ordinary, NULL)) return;
  starting = source->library = source->load();
  OSSL_LIB_CTX *own = starting ? OSSL_LIB_CTX_new() : NULL;
  if (own && OSSL_PROVIDER_add_builtin(own, PROVIDER, start_provider) && OSSL_PROVIDER_load(own, "default") &&
      OSSL_PROVIDER_load(own, PROVIDER)) {
    source->context = own;
  } else {
    OSSL_LIB_CTX_free(own);
    ERR_clear_error();
  }
}

static OSSL_LIB_CTX *context_of(newswire_gcm gcm) {
  pthread_mutex_lock(&lock);
  if (!sources[gcm].is_tried) prepare(&sources[gcm]);
  pthread_mutex_unlock(&lock);
  return sources[gcm].context;
}

static bool has_vaes_without_avx512(void) {
#ifdef __x86_64__
  unsigned a, b, c, d;
  return __get_cpuid_count(7, 0, &a, &b, &c, &d) && (c & bit_VAES) && !(b & bit_AVX512F);
#else
  return false;
#endif
}

newswire_gcm newswire_fastest_gcm(void) {
  if (has_vaes_without_avx512() && context_of(NEWSWIRE_GCM_GCRYPT)) return NEWSWIRE_GCM_GCRYPT;
  return context_of(NEWSWIRE_GCM_MULTI_BUFFER) ? NEWSWIRE_GCM_MULTI_BUFFER : NEWSWIRE_GCM_OPENSSL;
}

const char *newswire_gcm_name(newswire_gcm gcm) {
  return context_of(gcm) ? sources[gcm].library->name : OpenSSL_version(OPENSSL_VERSION);
}

EVP_CIPHER *newswire_gcm_cipher(newswire_gcm gcm, const char *name) {
  OSSL_LIB_CTX *context = context_of(gcm);
  return EVP_CIPHER_fetch(context, name, context ? PREFERRED : NULL);
}

SSL_CTX *newswire_tls_context(const SSL_METHOD *method) {
  OSSL_LIB_CTX *context = context_of(newswire_fastest_gcm());
  return SSL_CTX_new_ex(context, context ? PREFERRED : NULL, method);
}
