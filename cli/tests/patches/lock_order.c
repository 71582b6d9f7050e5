// Two functions take two mutexes in opposite orders.
// patch: Take table before journal in flush
#include <pthread.h>

static pthread_mutex_t table = PTHREAD_MUTEX_INITIALIZER, journal = PTHREAD_MUTEX_INITIALIZER;

static void *insert(void *p) {
  pthread_mutex_lock(&table);
  pthread_mutex_lock(&journal);
  pthread_mutex_unlock(&journal);
  pthread_mutex_unlock(&table);
  return p;
}

static void flush(void) {
  pthread_mutex_lock(&journal);
  pthread_mutex_lock(&table);
  pthread_mutex_unlock(&table);
  pthread_mutex_unlock(&journal);
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, insert, 0);
  flush();
  pthread_join(t, 0);
}
