// Lost updates in an execution whose schedule is too long to store.
#include <assert.h>
#include <pthread.h>

static _Atomic int work, count;

static void *add(void *unused) {
  for (int turn = 0; turn < 300000; turn++) work += 1, count = count + 1;
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, add, 0);
  add(0);
  pthread_join(thread, 0);
  assert(count == 600000);
}
