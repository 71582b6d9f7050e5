// Follows pauses.c, and does the same for the program's own mutexes.
#define PAUSE_AFTER_UNLOCK(unlock)                                        \
  int __real_##unlock(void *);                                            \
  __attribute__((visibility("hidden"))) int __wrap_##unlock(void *lock) { \
    int result = __real_##unlock(lock);                                   \
    maybe_pause(&releases, __builtin_return_address(0), 0);               \
    return result;                                                        \
  }
