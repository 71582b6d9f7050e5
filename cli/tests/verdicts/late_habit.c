// The first execution fails. Only then is it known that the mutex is shared, and so that its initialization could be a scheduling point.
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>

static pthread_mutex_t mutex;
static sem_t ready;
static _Atomic int count;

static void *work(void *unused) {
  sem_wait(&ready);
  pthread_mutex_lock(&mutex);
  count++;
  pthread_mutex_unlock(&mutex);
  return unused;
}

int main(void) {
  pthread_t thread;
  sem_init(&ready, 0, 0);
  pthread_create(&thread, 0, work, 0);
  pthread_mutex_init(&mutex, 0);
  count++;
  sem_post(&ready);
  pthread_join(thread, 0);
  assert(count == 1);
}
