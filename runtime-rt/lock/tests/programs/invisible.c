// Interposed functions behave as libc's: dlerror's state, robust mutexes, cancellation points, invalid deadlines.
// stats: any
#include <dlfcn.h>
#include <semaphore.h>
#include "hooks.h"
static pthread_mutex_t robust, mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_rwlock_t rwlock = PTHREAD_RWLOCK_INITIALIZER;
static sem_t semaphore;
static void *dies(void *unused) { return pthread_mutex_lock(&robust), unused; }
static void *is_cancelled(void *unused) {
  FRAME;
  ACQUIRE(0, X, 1);
  pthread_cancel(pthread_self());
  sem_wait(&semaphore);
  return unused;
}
int main(void) {
  FRAME;
  CHECK(!dlerror() && !dlopen("./absent.so", RTLD_NOW));
  ACQUIRE(1, X, 2);
  printf("%d\n", fflush(stdout) + pthread_mutex_lock(&mutex) + pthread_mutex_unlock(&mutex));
  const char *error = dlerror();
  CHECK(error && puts(error) >= 0 && strstr(error, "absent.so"));

  struct timespec invalid = {0, -1}, valid = {0, 0};
  sem_init(&semaphore, 0, 1);
  CHECK(pthread_rwlock_timedrdlock(&rwlock, &invalid) == EINVAL);
  CHECK(pthread_mutex_clocklock(&mutex, CLOCK_THREAD_CPUTIME_ID, &valid) == EINVAL);
  CHECK(sem_timedwait(&semaphore, &invalid) == -1 && errno == EINVAL);
  void *result;
  CHECK(!pthread_join(start(is_cancelled, 0), &result) && result == PTHREAD_CANCELED && !sem_trywait(&semaphore));

  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
  pthread_mutex_init(&robust, &attributes);
  finish(start(dies, 0));
  CHECK(pthread_mutex_lock(&robust) == EOWNERDEAD && !pthread_mutex_unlock(&robust));
  for (int i = 0; i < 2; i++) CHECK(pthread_mutex_lock(&robust) == ENOTRECOVERABLE);
  return 0;
}
