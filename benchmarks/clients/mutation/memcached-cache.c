/* Tests memcached's object cache: an object has one owner at a time, and all objects return to the free list. */
#include "cache.h"
#include "together.h"

static cache_t *cache;

static void borrow(void) {
  pthread_t *object = cache_alloc(cache);
  assert(object);
  object[2] = pthread_self();
  assert(pthread_equal(object[2], pthread_self()));
  cache_free(cache, object);
}

int main(void) {
  cache = cache_create("objects", 4 * sizeof(pthread_t), sizeof(void *));
  borrow();
  together(borrow, borrow);
  assert(cache->freecurr == cache->total);
  cache_destroy(cache);
  return 0;
}
