// The mutex exists only in some builds, and is used only by some objects.
// patch: +#ifndef NO_THREADS\n+  if (own->threaded) pthread_mutex_lock(&own->mutex);\n+#endif\n   own->size = own->size * 2;
// patch: +#ifndef NO_THREADS\n+  if (own->threaded) pthread_mutex_unlock(&own->mutex);\n+#endif
#include <assert.h>
#include <pthread.h>

struct pool {
  int threaded, size;
#ifndef NO_THREADS
  pthread_mutex_t mutex;
#endif
};

void reset(struct pool *pool) {
#ifndef NO_THREADS
  if (pool->threaded)
    pthread_mutex_lock(&pool->mutex);
#endif
  pool->size = 1;
#ifndef NO_THREADS
  if (pool->threaded)
    pthread_mutex_unlock(&pool->mutex);
#endif
}

static void grow(struct pool *own) {
  own->size = own->size * 2;
}

static void *run(void *p) {
  grow(p);
  return p;
}

int main(void) {
  static struct pool pool = {1, 1, PTHREAD_MUTEX_INITIALIZER};
  pthread_t t;
  pthread_create(&t, 0, run, &pool);
  grow(&pool);
  pthread_join(t, 0);
  assert(pool.size == 4);
}
