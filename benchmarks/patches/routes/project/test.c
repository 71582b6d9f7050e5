#include <assert.h>
#include <pthread.h>

#include "routes.h"

static struct routes r;

static void *work(void *unused) {
  routes_add(&r, 10, 1);
  return unused;
}

int main(void) {
  pthread_t thread;
  routes_init(&r);
  pthread_create(&thread, NULL, work, NULL);
  routes_add(&r, 20, 2);
  pthread_join(thread, NULL);
  assert(routes_lookup(&r, 10) == 1 && routes_lookup(&r, 20) == 2);
  return 0;
}
