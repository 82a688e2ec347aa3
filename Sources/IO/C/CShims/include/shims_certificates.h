#ifndef NEWSWIRE_SHIMS_CERTIFICATES_H
#define NEWSWIRE_SHIMS_CERTIFICATES_H

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <stdbool.h>

// Wrappers for OpenSSL macros and variadic functions, which Swift cannot import.

/// Generates a private key on the curve P-256; NULL on failure.
static inline EVP_PKEY *shims_certificates_generate_key(void) { return EVP_EC_gen("P-256"); }

/// Prints a subject or issuer on one line, most significant part last.
static inline int shims_certificates_print_name(BIO *bio, const X509_NAME *name) {
  return X509_NAME_print_ex(bio, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
}

/// True if reading a PEM text has stopped with this error because there were no more blocks.
static inline bool shims_certificates_is_end_of_pem(unsigned long error) {
  return error == 0 || (ERR_GET_LIB(error) == ERR_LIB_PEM && ERR_GET_REASON(error) == PEM_R_NO_START_LINE);
}

#endif
