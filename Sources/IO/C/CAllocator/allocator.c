// The services take their memory from jemalloc, which keeps objects of different sizes apart. With glibc's allocator,
// what thousands of partitions need for a moment stays behind as holes between what they keep.
#include "allocator.h"

// One thread returns unused memory to the system within five seconds. Few arenas and small caches keep an idle process
// small. Small objects come in slabs of one page, because a single one that is left keeps its whole slab.
const char *malloc_conf =
    "background_thread:true,max_background_threads:1,dirty_decay_ms:5000,narenas_ratio:1,tcache_max:2048,"
    "slab_sizes:1-256:1";
