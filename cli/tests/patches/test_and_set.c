// Both threads see that nothing is closed yet.
// patch: +  if (atomic_exchange(&closed, 1))
// not: mutex
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

static atomic_int closed;

static void *close_once(void *buffer) {
  if (closed)
    return 0;
  closed = 1;
  free(buffer);
  return 0;
}

int main(void) {
  void *buffer = malloc(8);
  pthread_t t;
  pthread_create(&t, 0, close_once, buffer);
  close_once(buffer);
  pthread_join(t, 0);
}
