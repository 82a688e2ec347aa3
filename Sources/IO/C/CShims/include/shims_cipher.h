#ifndef NEWSWIRE_SHIMS_CIPHER_H
#define NEWSWIRE_SHIMS_CIPHER_H

#include <openssl/ssl.h>

// OpenSSL computes AES-GCM one block at a time: 3.0 always, later versions without AVX-512. If a library is installed
// that uses the processor's vector instructions (VAES), it is offered to OpenSSL as a provider. Everything else in TLS
// remains OpenSSL's.

/// Who computes AES-GCM. OpenSSL stands in for a library that cannot be used.
typedef enum {
  NEWSWIRE_GCM_OPENSSL,
  /// Intel's Multi-Buffer Crypto: three times as fast with VAES and AVX-512.
  NEWSWIRE_GCM_MULTI_BUFFER,
  /// Libgcrypt: a third faster with VAES alone.
  NEWSWIRE_GCM_GCRYPT,
} newswire_gcm;

/// The best choice for this machine.
newswire_gcm newswire_fastest_gcm(void);

/// The library's name and version.
const char *newswire_gcm_name(newswire_gcm gcm);

/// The library's cipher of this name. Release it with `EVP_CIPHER_free`.
EVP_CIPHER *newswire_gcm_cipher(newswire_gcm gcm, const char *name);

/// Like `SSL_CTX_new`, but with the fastest AES-GCM.
SSL_CTX *newswire_tls_context(const SSL_METHOD *method);

#endif
