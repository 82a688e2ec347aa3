// For ZSTD_decompressBound, which the shared library has exported since 1.4.
#define ZSTD_STATIC_LINKING_ONLY
#include <zstd.h>
#include <zstd_errors.h>
