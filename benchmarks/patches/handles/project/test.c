#include <assert.h>
#include <pthread.h>

#include "handles.h"

static void *work(void *unused) {
  assert(handle_value(handle_open(11)) == 11);
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, work, NULL);
  assert(handle_value(handle_open(22)) == 22);
  pthread_join(thread, NULL);
  return 0;
}
