// An idle worker polls for work and counts its attempts, while the only task sleeps for so many microseconds.
// With a second argument, it fails after many attempts.
#include <assert.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

static atomic_int queued = 1, finished;
static int result, span, gives_up;

static void *work(void *arg) {
  for (unsigned attempts = 0; !finished;) {
    if (queued && atomic_exchange(&queued, 0)) {
      for (int i = 0; i < 5; i++) usleep(span), result++;
      finished = 1;
    }
    if (++attempts == 0) sched_yield();
    assert(!gives_up || attempts < 30000);
  }
  return arg;
}

int main(int count, char **words) {
  pthread_t t[2];
  span = atoi(words[1]), gives_up = count > 2;
  for (int i = 0; i < 2; i++) pthread_create(&t[i], 0, work, 0);
  for (int i = 0; i < 2; i++) pthread_join(t[i], 0);
  assert(result == 5);
}
