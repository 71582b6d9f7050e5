// Object locks and reservations are revoked from a holder that spins or has died. The next access locks the object again.
// stats: spinning|timeout=3 dead-thread=1
// options: inspect_ms=10
#include "scopes.h"
static object shared;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static void *dies(void *unused) {
  FRAME;
  OPEN(0, R, 1);
  TOUCH(0, &shared, R);
  syscall(SYS_exit, 0);
  return unused;
}
static void spin_for(struct rival *rival) {
  while (!rival->done) {}
}
int main(void) {
  FRAME;
  finish(start(dies, 0));
  OPEN(0, X, 2);
  for (int i = 0; i < 2; i++) TOUCH(0, &shared, X), spin_for(rival(reads, &shared));
  OPEN(1, X, 3);
  pthread_mutex_lock(&mutex), PIN(1), pthread_mutex_unlock(&mutex);
  spin_for(rival(locks, &mutex));
  return 0;
}
