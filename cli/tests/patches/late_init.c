// The function that lacks the lock also initializes the mutex, at its end.
// patch: +  prepare();\n+  lock();\n   low = n;
// patch: -  prepare();
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t m;
static int is_ready, low, high;

static void prepare(void) {
  if (is_ready)
    return;
  pthread_mutex_init(&m, 0);
  is_ready = 1;
}

static void lock(void) { pthread_mutex_lock(&m); }
static void unlock(void) { pthread_mutex_unlock(&m); }

static void configure(int n) {
  low = n;
  high = n + 1;
  prepare();
}

static void *use(void *p) {
  lock();
  int width = high - low;
  unlock();
  assert(width == 1);
  return p;
}

int main(void) {
  pthread_t t;
  configure(1);
  pthread_create(&t, 0, use, 0);
  configure(5);
  pthread_join(t, 0);
}
