/* Runs two functions concurrently, each in a thread of its own. */
#include <assert.h>
#include <pthread.h>

static void *call(void *function) {
  ((void (*)(void))function)();
  return 0;
}

static void together(void (*first)(void), void (*second)(void)) {
  pthread_t threads[2];
  assert(pthread_create(&threads[0], 0, call, (void *)first) == 0);
  assert(pthread_create(&threads[1], 0, call, (void *)second) == 0);
  pthread_join(threads[0], 0);
  pthread_join(threads[1], 0);
}
