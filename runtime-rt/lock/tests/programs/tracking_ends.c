// Beside idle precautions, a lock and its unlock add at most 12 instructions, also some time after a take or a pin.
// stats: none
// options: max_overhead=1000
#define ONLY_PRECAUTIONS
#include <signal.h>
#include "budget.h"
int __atomfix_next_pthread_mutex_lock(void *), __atomfix_next_pthread_mutex_unlock(void *);
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static volatile long steps;
static void step(int number) { steps += number == SIGTRAP; }
static void original(void *it) { CHECK(!__atomfix_next_pthread_mutex_lock(it) && !__atomfix_next_pthread_mutex_unlock(it)); }
#define TRAP_FLAG(change) __asm__ volatile("lea -128(%%rsp), %%rsp; pushfq; " change ", (%%rsp); popfq; lea 128(%%rsp), %%rsp" ::: "memory", "cc")
__attribute__((noinline)) static long count(void (*volatile action)(void *)) {
  for (int i = 0; i < 10000; i++) action(&mutex);
  steps = 0;
  TRAP_FLAG("orq $256");
  action(&mutex);
  TRAP_FLAG("andq $-257");
  return steps;
}
static int is_tracked(void) { return count(locks) - count(original) > 12; }
int main(void) {
  FRAME;
  signal(SIGTRAP, step);
  CHECK(!is_tracked());
  for (int pins = 0; pins < 2; pins++) {
    OPEN(pins, X, 1);
    if (pins) pthread_mutex_lock(&mutex), PIN(1), pthread_mutex_unlock(&mutex);
    else TAKE(0, &mutex);
    for (int i = 0; i < 5; i++, doze(3)) CHECK(is_tracked());
    CLOSE(pins, 1);
    for (int i = 0; is_tracked(); i++, doze(3)) CHECK(i < 5);
    // Its meter has the cost of 50,000 tracked calls, at a nanosecond or more.
    CHECK(__atomfix_budget[16 + 8 * pins + 1] >= 50000);
  }
  return 0;
}
