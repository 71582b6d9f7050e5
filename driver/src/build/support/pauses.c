// Pauses a thread after it has released an injected lock, so that another one gets that lock before it does again, and before it waits
// for a condition, so that it misses a signal which is sent without the mutex.
// Each place pauses often at first and then ever more seldom, so a long load takes little longer.
#include <sys/syscall.h>
#include <time.h>

enum { PLACES = 1021, OFTEN = 64, MOST = 8192 };
static struct counts { unsigned long visits[PLACES], pauses; } releases, waits;

static void maybe_pause(struct counts *of, void *lock, unsigned label) {
  unsigned long *place = &of->visits[((unsigned long)lock + label) % PLACES];
  unsigned long count = __atomic_load_n(place, __ATOMIC_RELAXED), made = __atomic_load_n(&of->pauses, __ATOMIC_RELAXED);
  __atomic_store_n(place, count + 1, __ATOMIC_RELAXED);
  // The address of the stack differs between threads.
  unsigned long random = (count + made + (unsigned long)place + (unsigned long)&count) * 0x9e3779b97f4a7c15 >> 24;
  if (random % (2 + (made < MOST ? count / OFTEN : count))) return;
  __atomic_store_n(&of->pauses, made + 1, __ATOMIC_RELAXED);
  // Not through libc: the runtimes would end the thread's other holds, and record a wait.
  struct timespec time = {0, 20000};
  long call = SYS_nanosleep;
  __asm__ volatile("syscall" : "+a"(call) : "D"(&time), "S"(0L) : "rcx", "r11", "memory");
}

// A file has only the hooks that its locks call.
#define PAUSE_AFTER(hook)                                                                             \
  __attribute__((weak, visibility("hidden"))) void __real_##hook(void *, unsigned, void *);           \
  __attribute__((visibility("hidden"))) void __wrap_##hook(void *lock, unsigned label, void *frame) { \
    __real_##hook(lock, label, frame);                                                                \
    maybe_pause(&releases, lock, label);                                                              \
  }
PAUSE_AFTER(__atomfix_release)
PAUSE_AFTER(__atomfix_scope_close)

// The program may wrap these itself.
#define PAUSE_BEFORE(wait)                                                                                 \
  __attribute__((weak)) int __real_##wait(void *, void *, void *, void *);                                 \
  __attribute__((weak, visibility("hidden"))) int __wrap_##wait(void *on, void *mutex, void *a, void *b) { \
    maybe_pause(&waits, on, 0);                                                                            \
    return __real_##wait(on, mutex, a, b);                                                                 \
  }
