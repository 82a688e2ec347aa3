// Shows ThreadSanitizer how Swift's runtime orders the work of threads. The runtime is not instrumented, so without this
// it reports correct code. The linker puts each function in front of the runtime's own (`--wrap`).
#include <sanitizer/tsan_interface.h>
#include <stdbool.h>
#include <stdint.h>

#define WRAP(name, symbol, attribute, result, ...)                     \
  attribute result real_##name(__VA_ARGS__) __asm__("__real_" symbol); \
  attribute result wrap_##name(__VA_ARGS__) __asm__("__wrap_" symbol); \
  attribute result wrap_##name(__VA_ARGS__)

#define METHOD __attribute__((swiftcall))
#define SELF __attribute__((swift_context))
#define ASYNC __attribute__((swiftasynccall))

// A `Mutex` that is contended goes through the kernel.

WRAP(lock, "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF", METHOD, void, uint32_t thread, void *mutex SELF) {
  real_lock(thread, mutex);
  __tsan_acquire(mutex);
}

WRAP(unlock, "$s15Synchronization12_MutexHandleV11_unlockSlowyyF", METHOD, void, void *mutex SELF) {
  __tsan_release(mutex);
  real_unlock(mutex);
}

// Whoever finds that it has the only reference comes after all who have given up theirs: copy on write, and `Spares`.

static void give_up(void *object) {
  // The highest byte marks what is not a plain pointer, such as a small string.
  if (object && (uintptr_t)object >> 56 == 0) __tsan_release(object);
}

#define RELEASE(name)                                                   \
  WRAP(name, #name, , void, void *object) {                             \
    give_up(object);                                                    \
    real_##name(object);                                                \
  }                                                                     \
  WRAP(name##_n, #name "_n", , void, void *object, uint32_t count) {    \
    give_up(object);                                                    \
    real_##name##_n(object, count);                                     \
  }

RELEASE(swift_release)
RELEASE(swift_bridgeObjectRelease)

WRAP(is_unique, "swift_isUniquelyReferenced_nonNull_native", , bool, void *object) {
  bool is_unique = real_is_unique(object);
  if (is_unique) __tsan_acquire(object);
  return is_unique;
}

// A task whose continuation has been resumed before it waits just goes on.

METHOD void *swift_task_getCurrent(void);

WRAP(await, "swift_continuation_await", ASYNC, void, void *context) {
  __tsan_acquire(swift_task_getCurrent());
  return real_await(context);
}

/// The standard library writes a count of zero to the storage that all empty arrays share.
const char *__tsan_default_suppressions(void) { return "race:_swiftEmptyArrayStorage\n"; }
