// A race in a helper, after more steps and accesses than a trace holds. The helper has an earlier caller that does not race.
#include <pthread.h>
#include <stdatomic.h>
static atomic_int rounds;
static volatile int own[2], total;
static void add(void) { total++; }
static void prepare(void) { add(); }
static void report(void) { add(); }
static void *work(void *side) {
  for (int i = 0; i < 15000; i++) {
    rounds++;
    for (int j = 0; j < 100; j++) own[side != 0]++;
  }
  report();
  return side;
}
int main(void) {
  pthread_t threads[2];
  prepare();
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, i ? threads : 0);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
