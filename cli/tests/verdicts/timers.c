// Tests with timers, chosen by the first argument. The comment on each has its verdict.
#include <assert.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER, answered = PTHREAD_COND_INITIALIZER;
static atomic_int flag, quit, ticks;
static int *volatile box, has_worker, jobs;
static long now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}
static int wait_for(int seconds) { return pthread_cond_timedwait(&changed, &mutex, &(struct timespec){time(0) + seconds}); }
static void lock(void) { pthread_mutex_lock(&mutex); }
static void unlock(void) { pthread_mutex_unlock(&mutex); }

static void *reads_late(void *delay) {
  usleep((long)delay);
  return (void *)(long)*box;
}
static void *polls(void *unused) {
  for (long end = now() + 50; now() < end;) usleep(1000);
  flag = 1;
  return unused;
}
static void *ticks_on(void *unused) {
  for (; !quit; ticks++) usleep(1000);
  return unused;
}
static void *abandons(void *unused) {
  if (!flag) lock();
  return unused;
}
static void *naps(void *unused) {
  for (lock(); !quit;) wait_for(60);
  unlock();
  return unused;
}
static void *serves(void *unused) {
  for (lock(); jobs || !wait_for(5); pthread_cond_signal(&answered)) jobs = 0;
  unlock();
  lock();
  has_worker = 0;
  unlock();
  return unused;
}
static void submit(void) {
  pthread_t t;
  lock();
  jobs = 1;
  if (!has_worker++) pthread_create(&t, 0, serves, 0);
  for (pthread_cond_signal(&changed); jobs;) pthread_cond_wait(&answered, &mutex);
  unlock();
}
static void *spins_then_parks(void *unused) {
  for (int round = 1; round <= 3; round++) {
    for (long end = now() + 1; now() < end && flag < round; sched_yield())
      for (volatile int tries = 0; tries < 100 && flag < round; tries++) continue;
    for (lock(); flag < round;) pthread_cond_wait(&changed, &mutex);
    jobs = round;
    pthread_cond_signal(&answered);
    unlock();
  }
  return unused;
}

int main(int argc, char **argv) {
  pthread_t t, u;
#define IS(name) !strcmp(argv[1], name)
  if (IS("brief") || IS("long") || IS("slow")) { // FAIL after a millisecond; TIMING after 200; FAIL if plain runs fail too.
    pthread_create(&t, 0, reads_late, (void *)(IS("brief") ? 1000L : IS("long") ? 200000L : 10000L));
    unsigned long state = argc;
    for (int round = IS("slow") ? 40000000 : 0; round; round--) state = (state ^ state >> 7) * 6364136223846793005ul + 1;
    box = calloc(1, 4 + state % 2);
  } else if (IS("polls")) { // TIMING: time passes for the polling thread.
    pthread_create(&t, 0, polls, 0);
    usleep(500000);
    assert(flag);
  } else if (IS("abandons")) { // FAIL: a deadlock beside a heartbeat.
    pthread_create(&t, 0, ticks_on, 0);
    pthread_create(&u, 0, abandons, 0);
    flag = 1;
    pthread_join(u, 0);
    lock();
    quit = 1;
  } else if (IS("lossy") || IS("mended")) { // FAIL: a lost wake-up behind a timeout; PASS under the mutex.
    pthread_create(&t, 0, naps, 0);
    if (IS("mended")) lock();
    quit = 1;
    if (IS("mended")) unlock();
    pthread_cond_signal(&changed);
  } else if (IS("idles")) { // FAIL: the pool loses a job at its own idle timeout.
    submit();
    submit();
    return 0;
  } else { // FAIL: a lost wake-up after a polling loop.
    pthread_create(&t, 0, spins_then_parks, 0);
    for (int round = 1; round <= 3; round++) {
      flag = round;
      pthread_cond_signal(&changed);
      for (lock(); jobs < round;) pthread_cond_wait(&answered, &mutex);
      unlock();
    }
  }
  return pthread_join(t, 0);
}
