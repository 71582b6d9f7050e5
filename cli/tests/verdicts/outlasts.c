// A thread works for an hour, which no schedule of an idle machine comes to the end of. It may have done nothing if it stalls.
#include <pthread.h>
#include <unistd.h>
static _Atomic long stop, rounds;
static void *work(void *unused) {
  while (!stop) rounds++;
  return unused;
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, work, 0);
  sleep(3600);
  stop = 1;
  pthread_join(thread, 0);
  return !rounds;
}
