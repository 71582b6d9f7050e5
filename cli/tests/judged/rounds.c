// A round starts before its counter is reset. The worker needs no mutex for the counter once the order is right.
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int is_started, done, seen;

void reset(void) {
  pthread_mutex_lock(&mutex);
  done = 0;
  pthread_mutex_unlock(&mutex);
}

void start(void) {
  pthread_mutex_lock(&mutex);
  is_started = 1;
  pthread_mutex_unlock(&mutex);
  reset();
}

static void *work(void *unused) {
  pthread_mutex_lock(&mutex);
  seen = is_started;
  pthread_mutex_unlock(&mutex);
  if (seen)
    done++;
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, work, NULL);
  start();
  pthread_join(thread, NULL);
  assert(done == seen);
}
