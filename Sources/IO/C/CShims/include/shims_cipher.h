#ifndef NEWSWIRE_SHIMS_CIPHER_H
#define NEWSWIRE_SHIMS_CIPHER_H

#include <openssl/ssl.h>

// OpenSSL 3.0 computes AES-GCM one block at a time. Intel's Multi-Buffer Crypto library uses the processor's vector
// instructions and is three times as fast where it has VAES. If that library is installed, it is offered to OpenSSL as
// a provider. Everything else in TLS remains OpenSSL's.

/// Like `SSL_CTX_new`, but with the fastest AES-GCM available.
SSL_CTX *newswire_tls_context(const SSL_METHOD *method);

/// The cipher that such a context uses under `name`. Release it with `EVP_CIPHER_free`.
EVP_CIPHER *newswire_tls_cipher(const char *name);

/// Which library computes AES-GCM, with its version.
const char *newswire_tls_cipher_source(void);

#endif
