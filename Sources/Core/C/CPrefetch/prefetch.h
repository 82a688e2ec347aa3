/// Asks the processor to load this address into its cache, without waiting. The address need not be valid.
static inline void newswire_prefetch(const void *address) { __builtin_prefetch(address); }
