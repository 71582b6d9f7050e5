// The failure needs a call that the other thread makes after its last step and an unshared access.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

int tickets(int taken);
int own;
_Atomic int stage;

static void *take(void *unused) {
  stage = 1;
  UNSHARED;
  tickets(1);
  stage = 2;
  return unused;
}

int main(void) {
  pthread_t other;
  pthread_create(&other, 0, take, 0);
  assert(stage != 1 || !tickets(0));
  pthread_join(other, 0);
}
