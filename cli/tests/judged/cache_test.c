#include <assert.h>

#include "cache.h"

static struct cache cache;

static void *add(void *unused) {
  cache_add(&cache);
  return unused;
}

int main(void) {
  pthread_t thread;
  cache_init(&cache, NULL);
  pthread_create(&thread, NULL, add, NULL);
  add(NULL);
  pthread_join(thread, NULL);
  assert(cache_count(&cache) == 2);
  return 0;
}
