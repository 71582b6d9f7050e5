// The do_pool functions expect the mutex, and one wrapper forgets it. A conditional part begins with a comment.
// patch: +  pthread_mutex_lock(&m);\n   do_pool_give();\n+  pthread_mutex_unlock(&m);
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static int spare = 1;

static void do_pool_take(void) {
  spare--;
}

static void do_pool_give(void) {
#ifndef NDEBUG
  /* Nothing is given back twice. */
  assert(spare < 2);
#endif
  spare++;
}

static void *take(void *p) {
  pthread_mutex_lock(&m);
  do_pool_take();
  pthread_mutex_unlock(&m);
  return p;
}

static void give(void) {
  do_pool_give();
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, take, 0);
  give();
  pthread_join(t, 0);
  assert(spare == 1);
}
