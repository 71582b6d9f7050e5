/* A statistic that is counted in a callee, with and without the mutex. One atomic instruction there removes the race. */
#include <pthread.h>
#include <unistd.h>

#define CALLED __attribute__((noinline))

struct counter { long value; };
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
struct counter gets;

CALLED void count(struct counter *counter) { counter->value++; }
CALLED void load(void) { pthread_mutex_lock(&mutex), count(&gets), pthread_mutex_unlock(&mutex); }
CALLED void evict(void) { pthread_mutex_lock(&mutex), count(&gets), pthread_mutex_unlock(&mutex); }
CALLED void get(void) { count(&gets); }

static void *work(void *has_misses) {
  static struct counter other;
  for (int i = 0; i < 50; i++, usleep(100)) {
    get(), count(&other);
    if (has_misses && i == 49) load(), evict();
  }
  return NULL;
}

int main(void) {
  pthread_t worker;
  pthread_create(&worker, NULL, work, &worker);
  work(NULL);
  return pthread_join(worker, NULL);
}
