// Stands for a distribution's library: it is built without atomfix.
#include <dlfcn.h>
#include <linux/futex.h>
#include <sched.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int take(int *word) { return !__atomic_exchange_n(word, 1, __ATOMIC_ACQUIRE); }

void by_futex(int *word) {
  while (!take(word)) syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, 1, 0, 0, 0);
}

void by_pause(int *word) {
  while (!take(word)) __builtin_ia32_pause();
}

void by_spin(int *word) {
  while (!take(word)) continue;
}

void by_draws(int *word) {
  static volatile unsigned drawn;
  while (!take(word)) drawn = drawn * 69069 + 1;
}

int tickets(int taken) {
  static int all;
  return __atomic_add_fetch(&all, taken, __ATOMIC_RELAXED);
}

void back_off(void) {
  for (int turn = 0; turn < 40; turn++) sched_yield();
}

void by_ticks(int *word) {
  while (!take(word) && __builtin_ia32_rdtsc()) continue;
}

void by_clock(int *word) {
  while (!take(word) && time(0)) continue;
}

void leave(int *word) {
  __atomic_store_n(word, 0, __ATOMIC_RELEASE);
  syscall(SYS_futex, word, FUTEX_WAKE_PRIVATE, 1, 0, 0, 0);
}

// It gives the lock up while it waits, which its caller does not show.
void await(int *word, int *event) {
  leave(word);
  by_futex(event);
  by_futex(word);
}

void *load(const char *path, const char *name) { return dlsym(dlopen(path, RTLD_NOW), name); }
