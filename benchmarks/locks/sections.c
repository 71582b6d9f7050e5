// Each mechanism beside the lock that a source fix would use, around the same critical section, with 1, 2 and 8 threads.
//
// Prints lines of `what TAB threads TAB nanoseconds`: wall time per operation, all threads together, the median of some rounds in which
// the ways alternate. Each round is a process of its own, and fails if it loses an update. Arguments choose the ways by parts of their names.
// The even and the odd threads both count as the slower half of them, so a lock gains nothing by starving one.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { MOST = 8, ROUNDS = 5, MILLISECONDS = 20, X = 3 };
struct {
  _Alignas(64) unsigned char bytes[64];
} __atomfix_locks[1];
uint32_t __atomfix_lock_count = 1;
const char *__atomfix_lock_names[2];
void __atomfix_acquire(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_release(void *lock, uint32_t label, void *frame);
void __atomfix_scope_open(void *lock, uint32_t mode, uint32_t label, void *frame);
void __atomfix_scope_close(void *lock, uint32_t label, void *frame);
void __atomfix_scope_lock(void *lock, void *address, uint32_t mode);
void __atomfix_scope_take(void *lock, void *mutex);
void __atomfix_scope_pin(void *lock);

typedef struct {
  _Alignas(128) volatile long value;
  pthread_mutex_t mutex;
  pthread_rwlock_t rwlock;
} object;
static object objects[MOST];
// A fixed program calls no stand-in.
static int (*libc_lock)(void *), (*libc_unlock)(void *), (*libc_wrlock)(void *), (*libc_rwunlock)(void *);

// Steps of about a nanosecond, within the section and between two.
static const struct load {
  const char *name;
  int is_shared, inside, outside;
} loads[] = {{"own object", 0, 0, 0}, {"one object", 1, 0, 0}, {"one object, short work", 1, 30, 100}, {"one object, long work", 1, 500, 1500}}, *load;

static inline void compute(long steps) {
  for (long value = 3; steps--;) __asm__ volatile("imul %0, %0" : "+r"(value));
}

static inline void update(object *it) {
  long before = it->value;
  compute(load->inside);
  it->value = before + 1;
}

#define SCOPE(...) __atomfix_scope_open(__atomfix_locks, X, 1, &frame), __VA_ARGS__, __atomfix_scope_close(__atomfix_locks, 1, &frame)
#define SECTION(code) pthread_mutex_lock(&it->mutex), code, pthread_mutex_unlock(&it->mutex)
#define WAY(name, ...) \
  static void name(object *it, long thread, long turn) { \
    __attribute__((unused)) char frame; \
    __VA_ARGS__; \
  }
WAY(unprotected, update(it))
WAY(mutex, libc_lock(&it->mutex), update(it), libc_unlock(&it->mutex))
WAY(rwlock, libc_wrlock(&it->rwlock), update(it), libc_rwunlock(&it->rwlock))
WAY(by_type, __atomfix_acquire(__atomfix_locks, X, 1, &frame), update(it), __atomfix_release(__atomfix_locks, 1, &frame))
WAY(by_object, SCOPE(__atomfix_scope_lock(__atomfix_locks, it, X), update(it)))
WAY(locked, SECTION(update(it)))
WAY(taken, SCOPE(__atomfix_scope_take(__atomfix_locks, &it->mutex), update(it)))
WAY(by_turns, (turn % 2 ? locked : taken)(it, thread, turn))
WAY(by_threads, (thread % 2 ? locked : taken)(it, thread, turn))
WAY(kept, SCOPE(SECTION(__atomfix_scope_pin(__atomfix_locks)), SECTION(update(it))))

static const struct way {
  const char *name;
  void (*operation)(object *, long, long);
} ways[] = {{"no lock", unprotected},
            {"pthread_mutex_t", mutex},
            {"pthread_rwlock_t", rwlock},
            {"by type", by_type},
            {"by object", by_object},
            {"locked beside a repair", locked},
            {"taken", taken},
            {"taken in every other call", by_turns},
            {"taken in every other thread", by_threads},
            {"kept between two sections", kept}},
  *way;
enum { WAYS = sizeof ways / sizeof *ways };

static struct {
  _Alignas(128) atomic_int is_set;
} stop;

static void *work(void *number) {
  long thread = (long)number, turn = 0;
  for (object *it = objects + (load->is_shared ? 0 : thread); !stop.is_set; compute(load->outside)) way->operation(it, thread, turn++);
  return (void *)turn;
}

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (double)time.tv_sec * 1e9 + (double)time.tv_nsec;
}

// Binds a thread to one of the processors that it may use. A round is too short for the kernel to spread threads.
static void spread(pthread_attr_t *attributes, long nth) {
  cpu_set_t set;
  if (pthread_attr_init(attributes) || sched_getaffinity(0, sizeof set, &set)) abort();
  nth %= CPU_COUNT(&set);
  for (int cpu = 0; cpu < CPU_SETSIZE; cpu++)
    if (CPU_ISSET(cpu, &set) && nth-- != 0) CPU_CLR(cpu, &set);
  pthread_attr_setaffinity_np(attributes, sizeof set, &set);
}

static double measure(long threads) {
  pthread_t started[MOST];
  pthread_attr_t attributes;
  long operations = 0, updates = 0, halves[2] = {0};
  double from = now();
  for (long i = 0; i < threads; i++)
    if (spread(&attributes, i), pthread_create(&started[i], &attributes, work, (void *)i)) abort();
  usleep(MILLISECONDS * 1000);
  stop.is_set = 1;
  double took = now() - from;
  for (long i = 0; i < threads; i++) {
    void *turns;
    pthread_join(started[i], &turns);
    operations += (long)turns, halves[i % 2] += (long)turns;
  }
  for (int i = 0; i < MOST; i++) updates += objects[i].value;
  if (updates != operations && way->operation != unprotected) fprintf(stderr, "%s loses updates\n", way->name), _exit(1);
  return took / (double)(threads == 1 ? operations : 2 * halves[halves[1] < halves[0]]);
}

static int compare(const void *a, const void *b) { return *(const double *)a < *(const double *)b ? -1 : 1; }

static int is_chosen(char **parts) { return !*parts || strstr(way->name, *parts) || (parts[1] && is_chosen(parts + 1)); }

int main(int count, char **arguments) {
  libc_lock = dlsym(RTLD_NEXT, "pthread_mutex_lock"), libc_unlock = dlsym(RTLD_NEXT, "pthread_mutex_unlock");
  libc_wrlock = dlsym(RTLD_NEXT, "pthread_rwlock_wrlock"), libc_rwunlock = dlsym(RTLD_NEXT, "pthread_rwlock_unlock");
  double(*times)[ROUNDS] = mmap(0, WAYS * sizeof *times, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  for (load = loads; load < loads + sizeof loads / sizeof *loads; load++)
    for (long threads = load->is_shared ? 2 : 1; threads <= MOST; threads *= 2 * threads)
      for (int round = 0, status; round < ROUNDS; round++)
        for (way = ways; way < ways + WAYS; way++) {
          if (!is_chosen(arguments + 1)) continue;
          double *own = times[way - ways];
          if (!fork()) own[round] = measure(threads), _exit(0);
          if (wait(&status) < 0 || status) return 1;
          if (round < ROUNDS - 1) continue;
          qsort(own, ROUNDS, sizeof *own, compare);
          printf("%s: %s\t%ld\t%.2f\n", load->name, way->name, threads, own[ROUNDS / 2]);
        }
  return 0;
}
