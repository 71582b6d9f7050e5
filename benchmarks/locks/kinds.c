// What one protected operation costs with each kind of lock (type, object, mutex), on private and on shared data.
//
// Prints lines of `what TAB threads TAB nanoseconds`: wall time per operation, all threads together, the median of some rounds. Each
// case runs in a process of its own, so that it inherits no state. With an argument, only the cases whose name contains it run.
// A round counts only if every thread had a processor throughout; a case without enough such rounds prints NaN.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <math.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { LOCKS = 2, OBJECTS = 256, ROUNDS = 41, MOST_ROUNDS = 3000, R = 1, X = 3 };
struct {
  _Alignas(64) unsigned char bytes[64];
} __atomfix_locks[LOCKS];
uint32_t __atomfix_lock_count = LOCKS;
const char *__atomfix_lock_names[LOCKS + 1];
void __atomfix_acquire(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_release(void *lock, uint32_t label, void *frame);
void __atomfix_scope_open(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_scope_close(void *lock, uint32_t label, void *frame);
void __atomfix_scope_lock(void *lock, void *address, uint32_t mode);
void __atomfix_scope_pin(void *lock);

typedef struct {
  _Alignas(64) volatile long value;
  pthread_mutex_t mutex;
} object;
static object objects[2][OBJECTS];
static int (*libc_lock)(pthread_mutex_t *), (*libc_unlock)(pthread_mutex_t *);

#define OPEN(n, mode) __atomfix_scope_open(__atomfix_locks + n, mode, 1, &frame)
#define CLOSE(n) __atomfix_scope_close(__atomfix_locks + n, 1, &frame)
#define TOUCH(mode) __atomfix_scope_lock(__atomfix_locks, it, mode)
#define TYPE(mode, access) __atomfix_acquire(__atomfix_locks, mode, 1, &frame), access, __atomfix_release(__atomfix_locks, 1, &frame)
#define SECTION(access) pthread_mutex_lock(&it->mutex), access, pthread_mutex_unlock(&it->mutex)
#define PINNED (__atomfix_scope_pin(__atomfix_locks), it->value++)
#define BATCH(name, before, after, ...) \
  static void name(object *all, unsigned mask, unsigned count) { \
    __attribute__((unused)) char frame; \
    before; \
    for (unsigned i = 0; i < count; i++) { \
      object *it = all + (i & mask); \
      __VA_ARGS__; \
    } \
    after; \
  }
BATCH(unprotected, , , it->value++)
BATCH(type_write, , , TYPE(X, it->value++))
BATCH(type_read, , , TYPE(R, (void)it->value))
BATCH(object_write, , , OPEN(0, X), TOUCH(X), it->value++, CLOSE(0))
BATCH(object_read, , , OPEN(0, R), TOUCH(R), (void)it->value, CLOSE(0))
BATCH(object_twice, , , OPEN(0, X), TOUCH(R), (void)it->value, TOUCH(X), it->value++, CLOSE(0))
BATCH(object_nested, OPEN(1, X), CLOSE(1), OPEN(0, X), TOUCH(X), it->value++, CLOSE(0))
BATCH(object_walk, OPEN(0, X), CLOSE(0), TOUCH(X), it->value++)
BATCH(libc_section, , , libc_lock(&it->mutex), it->value++, libc_unlock(&it->mutex))
BATCH(one_section, , , SECTION(it->value++))
BATCH(two_sections, , , SECTION(it->value++), SECTION(it->value++))
BATCH(reserved, , , OPEN(0, X), SECTION(PINNED), SECTION(PINNED), CLOSE(0))

// Each thread has its own objects; both use one object as fast as they can; they take turns on one, so that every operation moves it.
enum sharing { DISJOINT, SHARED, ALTERNATING };
static const char *const sharings[] = {"disjoint", "shared", "alternating"};
static const struct way {
  const char *name;
  void (*batch)(object *, unsigned, unsigned);
  enum sharing most;
} ways[] = {
    {"no lock", unprotected, ALTERNATING},
    {"type X", type_write, ALTERNATING},
    {"type R", type_read, SHARED},
    {"object X", object_write, ALTERNATING},
    {"object R", object_read, SHARED},
    {"object X, two accesses", object_twice, DISJOINT},
    {"object X in another scope", object_nested, DISJOINT},
    {"object X, many in one scope", object_walk, DISJOINT},
    {"mutex, libc's own", libc_section, SHARED},
    {"mutex, interposed", one_section, SHARED},
    {"mutex twice", two_sections, ALTERNATING},
    {"mutex twice, reserved", reserved, ALTERNATING},
};

static const struct way *way;
static enum sharing sharing;
static struct {
  _Alignas(128) atomic_ulong value;
} stop, turn, done[2];

// Binds this thread to the nth of the processors that it may use, if there are so many.
static void bind_to(uintptr_t nth) {
  cpu_set_t set;
  if (sched_getaffinity(0, sizeof set, &set)) return;
  for (int cpu = 0; cpu < CPU_SETSIZE; cpu++)
    if (CPU_ISSET(cpu, &set) && nth-- != 0) CPU_CLR(cpu, &set);
  sched_setaffinity(0, sizeof set, &set);
}

static void *work(void *number) {
  uintptr_t me = (uintptr_t)number;
  bind_to(me);
  for (unsigned long count = 0; !stop.value;) {
    if (sharing != ALTERNATING) {
      way->batch(objects[sharing == DISJOINT ? me : 0], sharing == DISJOINT ? OBJECTS - 1 : 0, OBJECTS);
      count += OBJECTS;
    } else if (turn.value == me) {
      way->batch(objects[0], 0, 1);
      atomic_store_explicit(&turn.value, 1 - me, memory_order_release);
      count++;
    }
    atomic_store_explicit(&done[me].value, count, memory_order_relaxed);
  }
  return 0;
}

static double time_of(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return (double)time.tv_sec * 1e9 + (double)time.tv_nsec;
}

static int compare(const void *a, const void *b) { return *(const double *)a < *(const double *)b ? -1 : 1; }

static void measure(uintptr_t threads) {
  pthread_t started[2];
  double rounds[ROUNDS];
  clockid_t clocks[2];
  for (uintptr_t i = 0; i < threads; i++)
    if (pthread_create(&started[i], 0, work, (void *)i) || pthread_getcpuclockid(started[i], &clocks[i])) abort();
  // Threads that contend for a lock also sleep of their own accord.
  double needed = sharing == SHARED ? 0.6 : 0.95;
  int counted = 0;
  for (int round = 0; round < MOST_ROUNDS && counted < ROUNDS; round++) {
    double from = time_of(CLOCK_MONOTONIC), used = 0;
    for (uintptr_t i = 0; i < threads; i++) used -= time_of(clocks[i]);
    unsigned long before = done[0].value + done[1].value;
    usleep(1000);
    unsigned long operations = done[0].value + done[1].value - before;
    for (uintptr_t i = 0; i < threads; i++) used += time_of(clocks[i]);
    double wall = time_of(CLOCK_MONOTONIC) - from;
    if (used >= needed * wall * (double)threads) rounds[counted++] = wall / (double)operations;
  }
  stop.value = 1;
  for (uintptr_t i = 0; i < threads; i++) pthread_join(started[i], 0);
  qsort(rounds, (size_t)counted, sizeof *rounds, compare);
  printf("%s: %s\t%d\t%.2f\n", way->name, sharings[sharing], (int)threads, counted < 5 ? NAN : rounds[counted / 2]);
}

int main(int count, char **arguments) {
  libc_lock = dlsym(RTLD_NEXT, "pthread_mutex_lock");
  libc_unlock = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
  for (way = ways; way < ways + sizeof ways / sizeof *ways; way++) {
    if (count > 1 && !strstr(way->name, arguments[1])) continue;
    for (sharing = DISJOINT; sharing <= way->most; sharing++) {
      for (uintptr_t threads = sharing == DISJOINT ? 1 : 2; threads <= 2; threads++) {
        int status;
        if (!fork()) measure(threads), exit(0);
        if (wait(&status) < 0 || status) return 1;
      }
    }
  }
  return 0;
}
