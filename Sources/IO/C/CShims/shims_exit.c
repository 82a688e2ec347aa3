#include <openssl/crypto.h>

/// Keeps OpenSSL from freeing its state when the process exits, because event loops may still be closing connections.
/// That can only be asked for before anything else uses OpenSSL.
__attribute__((constructor)) static void keep_openssl_at_exit(void) {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}
