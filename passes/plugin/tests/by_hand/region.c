// One region that waits in libc, in the way that its argument chooses.
// COMPILE: -fPIC
// PLAN: lock0 region before n1: acquire X l1
// PLAN: lock0 region edge n2 n3: release l1
#define _GNU_SOURCE
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static void *idle(void *unused) { return pause(), unused; }

__attribute__((noinline)) static void wait_in(int way) {
  static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  struct timespec past = {1, 0};
  pthread_t thread;
  sem_t empty;
  switch (way) {
  case 0: usleep(1); break;
  case 1: poll(0, 0, 1); break;
  case 2: pthread_create(&thread, 0, idle, 0), pthread_timedjoin_np(thread, 0, &past); break;
  case 3: sem_init(&empty, 0, 0), sem_timedwait(&empty, &past); break;
  case 4: pthread_mutex_lock(&mutex), pthread_cond_timedwait(&condition, &mutex, &past), pthread_mutex_unlock(&mutex); break;
  case 5: printf("%d %d %d %d %d %d %d %d %.1f\n", 1, 2, 3, 4, 5, 6, 7, 8, 9.5); break;
  }
}

int entered, left;
void region(int way) {
  entered = 1;
  wait_in(way);
  left = 1;
}
