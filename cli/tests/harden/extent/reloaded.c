// An update that loads its object's pointer again before the store, so it is no single instruction.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

struct tally { int count; } *volatile tally;

static void *work(void *unused) {
  int old = tally->count;
  tally->count = old + 1;
  return unused;
}

int main(void) {
  pthread_t other;
  tally = calloc(1, sizeof *tally);
  pthread_create(&other, 0, work, 0);
  work(0);
  pthread_join(other, 0);
  assert(tally->count == 2);
}
