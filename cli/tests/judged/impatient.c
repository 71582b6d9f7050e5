// stop() can lose its wake-up, and the worker then sleeps for its whole period. The test allows half of that.
#include <assert.h>
#include <pthread.h>
#include <time.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static _Atomic int is_stopped;

static void *work(void *unused) {
  struct timespec end;
  clock_gettime(CLOCK_REALTIME, &end);
  end.tv_sec += 8;
  pthread_mutex_lock(&mutex);
  if (!is_stopped)
    pthread_cond_timedwait(&changed, &mutex, &end);
  pthread_mutex_unlock(&mutex);
  return unused;
}

static void stop(void) {
  is_stopped = 1;
  pthread_cond_signal(&changed);
}

int main(void) {
  pthread_t thread;
  time_t begin = time(NULL);
  pthread_create(&thread, NULL, work, NULL);
  stop();
  pthread_join(thread, NULL);
  assert(time(NULL) - begin < 4);
}
