// A thread that a constructor has started keeps locking a mutex of its own. The program is correct.
#include <pthread.h>
#include <stdlib.h>

static pthread_mutex_t own = PTHREAD_MUTEX_INITIALIZER, mutex = PTHREAD_MUTEX_INITIALIZER;
static long ticks, total;
static void *volatile block;

static void *tick(void *unused) {
  for (;;) pthread_mutex_lock(&own), ticks++, free(block), block = malloc(8), pthread_mutex_unlock(&own);
}

__attribute__((constructor)) static void start(void) {
  pthread_t worker;
  pthread_create(&worker, 0, tick, 0);
}

static void *add(void *unused) {
  for (int round = 0; round < 200; round++) pthread_mutex_lock(&mutex), total++, pthread_mutex_unlock(&mutex);
  return unused;
}

int main(void) {
  pthread_t other;
  pthread_create(&other, 0, add, 0), add(0), pthread_join(other, 0);
  return total != 400;
}
