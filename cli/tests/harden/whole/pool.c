/* A prebuilt library that recycles memory between threads: under its mutex, or for a caller that keeps the list by compare-and-swap. */
#include <pthread.h>
#include <stdlib.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static void **spare;

void *take(void) {
  pthread_mutex_lock(&mutex);
  void **block = spare;
  if (block) spare = block[100];
  pthread_mutex_unlock(&mutex);
  return block ? block : malloc(1024);
}

void give(void **block) {
  pthread_mutex_lock(&mutex);
  block[100] = spare, spare = block;
  pthread_mutex_unlock(&mutex);
}

void *exchange(void **place, void *block) { return __atomic_exchange_n(place, block, __ATOMIC_SEQ_CST); }

void enter(pthread_mutex_t *own) { pthread_mutex_lock(own); }
void leave(pthread_mutex_t *own) { pthread_mutex_unlock(own); }
int poll_set(void *set) { return !set; }
int clear_set(void *set) { return !set; }
