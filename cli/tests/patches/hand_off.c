// The sender withdraws its offer only when it runs again, so the receiver can take one value twice.
// patch: -  offered = 0;
// patch: +  offered = 0;\n   pthread_cond_signal(&taken);
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t c = PTHREAD_COND_INITIALIZER;
static pthread_cond_t taken = PTHREAD_COND_INITIALIZER;
static int offered, value;

static void offer(int next) {
  pthread_mutex_lock(&m);
  value = next;
  offered = 1;
  pthread_cond_signal(&c);
  pthread_cond_wait(&taken, &m);
  offered = 0;
  pthread_mutex_unlock(&m);
}

static int take(void) {
  pthread_mutex_lock(&m);
  while (!offered)
    pthread_cond_wait(&c, &m);
  int got = value;
  pthread_cond_signal(&taken);
  pthread_mutex_unlock(&m);
  return got;
}

static void *produce(void *p) {
  offer(1);
  offer(2);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, produce, 0);
  int first = take(), second = take();
  assert(first != second);
  pthread_join(t, 0);
}
