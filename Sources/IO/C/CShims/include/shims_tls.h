#ifndef NEWSWIRE_SHIMS_TLS_H
#define NEWSWIRE_SHIMS_TLS_H

#include <openssl/err.h>
#include <openssl/ssl.h>

// Wrappers for OpenSSL macros, which Swift cannot import.

/// Allows only TLS 1.3, without tickets, resumption or early data. Writes may be partial, and retried from another
/// buffer.
static inline int shims_tls_restrict(SSL_CTX *context) {
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION);
#ifdef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION
  // Since 3.2. It would let a peer reach decompressors before it has shown who it is.
  SSL_CTX_set_options(context, SSL_OP_NO_RX_CERTIFICATE_COMPRESSION | SSL_OP_NO_TX_CERTIFICATE_COMPRESSION);
#endif
  // Clients on OpenSSL's defaults name AES-256 first, which is slower. Those that name ChaCha first lack AES hardware.
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_max_early_data(context, 0);
  return SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
         SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1;
}

/// Adds an intermediate certificate, sent after this side's own.
static inline int shims_tls_add_chain_certificate(SSL_CTX *context, X509 *certificate) {
  return SSL_CTX_add1_chain_cert(context, certificate) == 1;
}

/// Sets the server name that the client requests (SNI).
static inline int shims_tls_set_server_name(SSL *ssl, const char *name) {
  return SSL_set_tlsext_host_name(ssl, name) == 1;
}

static inline int shims_tls_error_library(unsigned long error) { return ERR_GET_LIB(error); }
static inline int shims_tls_error_reason(unsigned long error) { return ERR_GET_REASON(error); }

#endif
