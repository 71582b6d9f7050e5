/* An update in two critical sections. With an argument, each of two threads makes so many. */
#include <pthread.h>
#include <stdlib.h>
#ifndef LOCK
#define LOCK pthread_mutex_lock
#endif
int checked_lock(pthread_mutex_t *);
#ifdef POINTER
int (*volatile lock_pointer)(pthread_mutex_t *) = pthread_mutex_lock;
#endif
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long total, rounds = 2;
static void *add(void *unused) {
  for (long i = 0; i < rounds; i++) {
    LOCK(&mutex);
    long seen = total;
    pthread_mutex_unlock(&mutex);
    LOCK(&mutex);
    total = seen + 1;
    pthread_mutex_unlock(&mutex);
  }
  return unused;
}
int run(int argc, char **argv) {
  if (argc > 1) rounds = atol(argv[1]);
  pthread_t a, b;
  pthread_create(&a, NULL, add, NULL);
  pthread_create(&b, NULL, add, NULL);
  pthread_join(a, NULL);
  pthread_join(b, NULL);
  return total != 2 * rounds;
}
