#ifndef NEWSWIRE_GCM_H
#define NEWSWIRE_GCM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NONCE_BYTES = 12, TAG_BYTES = 16 };

/// A library that computes AES-GCM. Each library defines the `state` of one key, which works on one record at a time.
/// Functions return false or NULL if they fail.
typedef struct {
  /// With its version.
  const char *name;
  /// Takes a key of 16 or 32 bytes.
  void *(*create)(const uint8_t *key, size_t bytes);
  /// Also wipes the key.
  void (*destroy)(void *state);
  /// Begins a record, whose header is only authenticated.
  bool (*begin)(void *state, const uint8_t *nonce, const uint8_t *header, size_t bytes);
  bool (*update)(void *state, bool encrypts, uint8_t *output, const uint8_t *input, size_t bytes);
  /// Computes the record's tag.
  bool (*end)(void *state, bool encrypts, uint8_t *tag);
} GCMLibrary;

// Each loads a library, and may be called once. NULL if it is not installed, or was not when this was built.
const GCMLibrary *newswire_load_multi_buffer(void);
const GCMLibrary *newswire_load_gcrypt(void);

#endif
