// The first lock initializes the mutex, so a second thread can reset it while it is held.
#include <pthread.h>

static pthread_mutex_t mutex;
static int is_ready;
static int pings;

void lock(void) {
  if (!is_ready) {
    pthread_mutex_init(&mutex, NULL);
    is_ready = 1;
  }
  pthread_mutex_lock(&mutex);
}

static void *ping(void *unused) {
  lock();
  pings++;
  pthread_mutex_unlock(&mutex);
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, ping, NULL);
  ping(NULL);
  pthread_join(thread, NULL);
  return pings != 2;
}
