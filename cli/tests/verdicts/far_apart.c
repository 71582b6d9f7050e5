// Two threads update a counter without a lock, after very different amounts of other work. Random schedules never bring them together.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
static atomic_int own[2];
static int total;
static void *work(void *side) {
  for (int i = 0; i < (side ? 3000 : 1500); i++) own[side != 0]++;
  total++;
  return side;
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, work, &thread);
  work(0);
  pthread_join(thread, 0);
  assert(total == 2);
}
