// A hold that resumes lasts until its thread is among the waiters, so a signal without the mutex is not lost. A canceled waiter delays nobody.
// stats: none
// options: inspect_ms=100000
#include "scopes.h"
enum { ROUNDS = 5000 };
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static volatile int asked, answered;
static void *answers(void *unused) {
  FRAME;
  for (int round = 1; round <= ROUNDS; round++) {
    while (__atomic_load_n(&asked, __ATOMIC_ACQUIRE) != round) syscall(SYS_sched_yield);
    ACQUIRE(0, X | RESUMES, 1);
    answered = round;
    RELEASE(0, 1);
    pthread_cond_signal(&condition);
  }
  return unused;
}
static void *waits_for_ever(void *started) {
  FRAME;
  ACQUIRE(0, X | RESUMES, 3);
  pthread_mutex_lock(&mutex);
  raise_number(started);
  for (;;) pthread_cond_wait(&condition, &mutex);
}
int main(void) {
  FRAME;
  pthread_t other = start(answers, 0);
  for (int round = 1; round <= ROUNDS; round++) {
    ACQUIRE(0, X | RESUMES, 2);
    pthread_mutex_lock(&mutex);
    __atomic_store_n(&asked, round, __ATOMIC_RELEASE);
    while (answered != round) pthread_cond_wait(&condition, &mutex);
    pthread_mutex_unlock(&mutex);
    RELEASE(0, 2);
  }
  finish(other);

  // It ends with the mutex locked.
  volatile int started = 0;
  other = start(waits_for_ever, (void *)&started);
  await_asleep(&started);
  CHECK(!pthread_cancel(other));
  finish(other);
  ACQUIRE(0, X | RESUMES, 4);
  RELEASE(0, 4);
  return 0;
}
