// Correct: each kind of object is left in a state that is not its first, and a new one is made in its place without a call.
#define _GNU_SOURCE
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <string.h>
static pthread_mutex_t mutex;
static pthread_rwlock_t rwlock;
static pthread_once_t once;
static pthread_barrier_t barrier;
static sem_t semaphore, two;
static int runs, arrived;
static void run(void) { runs++; }
static void *meet(void *unused) {
  arrived = 1;
  pthread_barrier_wait(&barrier);
  return unused;
}
__attribute__((constructor)) static void before_main(void) { pthread_barrier_init(&barrier, 0, 2); }
int main(void) {
  sem_init(&two, 0, 2);
  for (int i = 0; i < 2; i++) {
    mutex = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
    rwlock = (pthread_rwlock_t)PTHREAD_RWLOCK_INITIALIZER;
    once = PTHREAD_ONCE_INIT;
    memcpy(&semaphore, &two, sizeof two);
    pthread_mutex_lock(&mutex);
    assert(pthread_rwlock_wrlock(&rwlock) == 0);
    pthread_once(&once, run);
    pthread_once(&once, run);
    sem_wait(&semaphore);
    sem_wait(&semaphore);
    assert(sem_trywait(&semaphore) == -1);
  }
  pthread_t t;
  pthread_create(&t, 0, meet, 0);
  pthread_barrier_wait(&barrier);
  assert(runs == 2 && arrived);
  pthread_join(t, 0);
}
