// Injected locks, with the hooks called by hand. Each case runs two or three threads, and prints x and y.
//
// A hold that resumes is taken again after a condition wait, without a cycle.
// case resumes: 2 1
// case resumes-timed: 2 1
// Object locks keep one object's updates whole, and do not order those of different objects.
// case object: 2 0
// case objects: 1 1 | 1 2
// case object-after-wait: 2 0
// A reserved mutex keeps out every kind of locker, but fails none.
// case unpinned: 1 0 | 2 0
// case reserved: 2 0
// case reserved-twice: 2 0
// case reserved-try: 1 1 | 2 0
// case reserved-timed: 1 1 | 2 0
// case reserved-woken: 2 1
// case reserved-only: 0 1 | 1 1
// A spinning thread keeps the regions inside its loop, and loses those around it.
// case spin-outside: 0 2
// case spin-inside: 0 1
// case spin-reserved: 0 1
// A frame that longjmp leaves holds nothing.
// case jump: 1 0 | 1 1
#include <pthread.h>
#include <setjmp.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#define HOOK __attribute__((weak)) void
HOOK __atomfix_acquire(void *, int, int, void *);
HOOK __atomfix_release(void *, int, void *);
HOOK __atomfix_scope_open(void *, int, int, void *);
HOOK __atomfix_scope_close(void *, int, void *);
HOOK __atomfix_scope_lock(void *, volatile void *, int);
HOOK __atomfix_scope_pin(void *);
enum { R = 1, X = 3, RESUMES = 256 };
_Alignas(64) char __atomfix_locks[2][64];
#define FRAME __builtin_frame_address(0)
#define ACQUIRE(lock, mode) __atomfix_acquire(__atomfix_locks[lock], mode, 0, FRAME)
#define RELEASE(lock) __atomfix_release(__atomfix_locks[lock], 0, FRAME)
#define OPEN(mode) __atomfix_scope_open(__atomfix_locks, mode, 0, FRAME)
#define CLOSE __atomfix_scope_close(__atomfix_locks, 0, FRAME)
#define OBJECT(object, mode) __atomfix_scope_lock(__atomfix_locks, &object, mode)
#define PIN __atomfix_scope_pin(__atomfix_locks)
#define LOCK pthread_mutex_lock(&m)
#define UNLOCK pthread_mutex_unlock(&m)
#define THREAD(name) __attribute__((noinline)) static void name(void)
static _Alignas(64) volatile int x, y;
static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static const struct timespec later = {2000000000};

THREAD(add) { ACQUIRE(0, X); x++; RELEASE(0); }
THREAD(waiter) { ACQUIRE(0, X | RESUMES); LOCK; while (!y) pthread_cond_wait(&c, &m); UNLOCK; x++; RELEASE(0); }
THREAD(timed_waiter) { ACQUIRE(0, X | RESUMES); LOCK; pthread_cond_timedwait(&c, &m, &later); UNLOCK; x++; RELEASE(0); }
THREAD(waker) { ACQUIRE(0, X | RESUMES); LOCK; y = 1; pthread_cond_signal(&c); UNLOCK; x++; LOCK; UNLOCK; RELEASE(0); }

THREAD(add_object) { OPEN(X); OBJECT(x, R); int old = x; OBJECT(x, X); x = old + 1; CLOSE; }
THREAD(add_object_later) { OPEN(X); OBJECT(x, R); usleep(1); OBJECT(x, R); x++; CLOSE; }
THREAD(two_then_one) { OPEN(X); OBJECT(x, X); x = 2; x = 1; CLOSE; }
THREAD(watch) { OPEN(X); OBJECT(y, X); y = x == 2 ? 2 : 1; CLOSE; }

THREAD(unpinned) { OPEN(X); LOCK; int old = x; UNLOCK; LOCK; x = old + 1; UNLOCK; CLOSE; }
THREAD(split) { LOCK; OPEN(X); PIN; int old = x; UNLOCK; LOCK; PIN; x = old + 1; CLOSE; UNLOCK; }
THREAD(split_wide) { OPEN(X); LOCK; PIN; int old = x; UNLOCK; LOCK; x = old + 1; UNLOCK; CLOSE; }
THREAD(locker) { LOCK; x++; UNLOCK; }
THREAD(trier) { if (pthread_mutex_trylock(&m)) y = 1; else { x++; UNLOCK; } }
THREAD(timed_locker) { if (pthread_mutex_timedlock(&m, &later)) y = 1; else { x++; UNLOCK; } }
THREAD(plain_waiter) { LOCK; while (!y) pthread_cond_wait(&c, &m); x++; UNLOCK; }
THREAD(set) { LOCK; y = 1; pthread_cond_signal(&c); UNLOCK; }
THREAD(set_and_split) { set(); split_wide(); }
THREAD(announce) { OPEN(X); LOCK; PIN; UNLOCK; y = 1; (void)y; CLOSE; }
THREAD(try_announced) { if (y) x = 1 + pthread_mutex_trylock(&m); }

THREAD(test_and_set) {
  for (;;) { ACQUIRE(0, X); if (!x) break; RELEASE(0); }
  x = 1; RELEASE(0); y++; x = 0;
}
THREAD(spin) { ACQUIRE(0, X); while (!y) {} RELEASE(0); }
THREAD(set_held) { ACQUIRE(0, X); y = 1; RELEASE(0); }
THREAD(poll_reserved) { OPEN(X); for (int seen = 0; !seen;) { LOCK; PIN; seen = y; UNLOCK; } CLOSE; }

static jmp_buf back;
THREAD(jump_back) { ACQUIRE(0, X); longjmp(back, 1); }
THREAD(jump) { if (!setjmp(back)) jump_back(); int old = x; y = x - old; }

// The cases below are explored by `check/injected.rs`.
THREAD(forward) { ACQUIRE(0, X); ACQUIRE(1, X); x++; RELEASE(1); RELEASE(0); y = 1; }
THREAD(backward) { ACQUIRE(1, X); ACQUIRE(0, X); x++; RELEASE(0); RELEASE(1); }
THREAD(tick) { LOCK; while (!y) pthread_cond_timedwait(&c, &m, &later); UNLOCK; }
THREAD(upgrade) { OPEN(R); OBJECT(x, R); int old = x; OBJECT(x, X); x = old + 1; CLOSE; }
THREAD(reserve_then_add) { OPEN(X); LOCK; PIN; UNLOCK; add(); CLOSE; }
THREAD(hold_then_try) { ACQUIRE(0, X); trier(); RELEASE(0); }
THREAD(count_turns) { ACQUIRE(0, X); for (volatile int turns = 0; !__atomic_load_n(&y, __ATOMIC_SEQ_CST);) turns++; RELEASE(0); }
THREAD(spin_with_mutexes) {
  static pthread_mutex_t outer = PTHREAD_MUTEX_INITIALIZER;
  pthread_mutex_lock(&outer); ACQUIRE(0, X);
  while (!y) { LOCK; UNLOCK; }
  RELEASE(0); pthread_mutex_unlock(&outer);
}
THREAD(consumer) {
  LOCK;
  for (;;) {
    ACQUIRE(0, X); int seen = y; RELEASE(0);
    if (seen) break;
    struct timespec soon = {time(0) + 1};
    pthread_cond_timedwait(&c, &m, &soon);
  }
  UNLOCK;
}
THREAD(busy) {
  for (int turn = 0; turn < 100; turn++) { ACQUIRE(1, R); RELEASE(1); ACQUIRE(0, X); RELEASE(0); }
  x++;
}
THREAD(hold_over_private) { static volatile int own; ACQUIRE(0, X); x = 1; own = 1; RELEASE(0); x = 0; }
THREAD(fail_if_set) { ACQUIRE(1, X); RELEASE(1); ACQUIRE(0, X); if (x) __builtin_abort(); RELEASE(0); }

static const struct { const char *name; void (*threads[3])(void); } cases[] = {
  {"resumes", {waiter, waker}},
  {"resumes-timed", {timed_waiter, waker}},
  {"object", {add_object, add_object}},
  {"objects", {two_then_one, watch}},
  {"object-after-wait", {add_object, add_object_later}},
  {"unpinned", {unpinned, locker}},
  {"reserved", {split, locker}},
  {"reserved-twice", {split, split_wide}},
  {"reserved-try", {split_wide, trier}},
  {"reserved-timed", {split_wide, timed_locker}},
  {"reserved-woken", {plain_waiter, set_and_split}},
  {"reserved-only", {announce, try_announced}},
  {"spin-outside", {test_and_set, test_and_set}},
  {"spin-inside", {spin, set_held}},
  {"spin-reserved", {poll_reserved, set}},
  {"jump", {jump, add}},
  {"cycle", {forward, backward}},
  {"cycle-beside-timer", {forward, backward, tick}},
  {"upgrades", {upgrade, upgrade}},
  {"cycle-reserved", {reserve_then_add, hold_then_try}},
  {"spin-counting", {count_turns, set_held}},
  {"spin-with-mutexes", {spin_with_mutexes, set_held}},
  {"timed-waiters", {consumer, consumer, set}},
  {"busy", {busy, busy}},
  {"fails", {fail_if_set, hold_over_private}},
};

static void *run(void *thread) { ((void (*)(void))thread)(); return 0; }

int main(int count, char **arguments) {
  int at = 0;
  while (strcmp(cases[at].name, arguments[count - 1])) at++;
  pthread_t second, third;
  pthread_create(&second, 0, run, cases[at].threads[1]);
  if (cases[at].threads[2]) pthread_create(&third, 0, run, cases[at].threads[2]);
  cases[at].threads[0]();
  pthread_join(second, 0);
  if (cases[at].threads[2]) pthread_join(third, 0);
  printf("%d %d\n", x, y);
}
