// The data is that of an object, so its mutex is too. The reset, which never runs, gets it as well.
// patch: +  pthread_mutex_t lock;\n };
// patch: {1, .lock = PTHREAD_MUTEX_INITIALIZER}
// patch: +  pthread_mutex_lock(&other->lock);\n   other->size = 1;
#include <assert.h>
#include <pthread.h>

struct pool {
  int size;
};

void reset(struct pool *other) {
  other->size = 1;
}

void grow(struct pool *pool) {
  pool->size = pool->size * 2;
}

static void *run(void *p) {
  grow(p);
  return p;
}

int main(void) {
  struct pool pool = {1};
  pthread_t t;
  pthread_create(&t, 0, run, &pool);
  grow(&pool);
  pthread_join(t, 0);
  assert(pool.size == 4);
}
