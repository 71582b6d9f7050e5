// Correct: the loop counts its tries, so it is no spin loop, and it ends as soon as the other thread runs.
#include <pthread.h>
static _Atomic int ready;
static volatile long tries;
static void *set(void *unused) {
  ready = 1;
  return unused;
}
int main(void) {
  pthread_t t;
  pthread_create(&t, 0, set, 0);
  while (!ready) tries++;
  pthread_join(t, 0);
}
