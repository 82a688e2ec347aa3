#ifndef NEWSWIRE_ALLOCATOR_H
#define NEWSWIRE_ALLOCATOR_H

/// The options that jemalloc reads when a service starts. The variable MALLOC_CONF overrides them.
extern const char *malloc_conf;

#endif
