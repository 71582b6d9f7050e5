// Every holder is inspected: dead readers lose their holds while many live ones, which come first in the table, keep theirs.
// stats: dead-thread=2
// options: inspect_ms=50
#include "scopes.h"
static object shared;
static volatile int held, go;
static void *body(void *dies) {
  FRAME;
  ACQUIRE(0, R, 1);
  OPEN(1, R, 2), TOUCH(1, &shared, R);
  raise_flag(&held);
  if (dies) syscall(SYS_exit, 0);
  await(&go);
  return 0;
}
// The counter of `dead-thread` in a lock's 64 bytes.
static int revoked(int n) { return ((volatile uint16_t *)(LOCK(n)->bytes + 24))[13]; }
int main(void) {
  for (int i = 0; i < 7; i++) held = 0, pthread_detach(start(body, i == 6 ? &shared : 0)), await(&held);
  struct rival *writer = rival(writes, &shared);
  CHECK(is_held(0, X));
  while (!revoked(0) || !revoked(1)) doze(1);
  raise_flag(&go);
  CHECK(passes(writer) && is_free(0, X));
  return 0;
}
