// Workers use a locked counter for as long as the initial thread sleeps.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static atomic_int stopping;
static volatile int inside;
static long turns;

static void *work(void *unused) {
  while (!stopping) {
    pthread_mutex_lock(&mutex);
    assert(inside++ == 0);
    inside--, turns++;
    pthread_mutex_unlock(&mutex);
  }
  return 0;
}

int main(void) {
  pthread_t workers[2];
  for (int n = 0; n < 2; n++) pthread_create(&workers[n], 0, work, 0);
  sleep(2);
  stopping = 1;
  for (int n = 0; n < 2; n++) pthread_join(workers[n], 0);
  assert(turns > 100000);
}
