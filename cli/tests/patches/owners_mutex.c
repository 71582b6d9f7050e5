// A number knows nothing of threads, but the key that it is part of has a mutex.
// patch: +  pthread_mutex_lock(&key->mutex);\n   twice(&key->cache);
// not: a/number.h
// not: callers only
#include <assert.h>
#include "number.h"
#include "key.h"

static void *run(void *p) {
  refresh(p);
  return p;
}

int main(void) {
  static struct key key = {{1}, 0, PTHREAD_MUTEX_INITIALIZER};
  pthread_t t;
  pthread_create(&t, 0, run, &key);
  refresh(&key);
  pthread_join(t, 0);
  assert(key.cache.digits == 4);
}
