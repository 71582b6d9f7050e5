// A precaution that is held over a read which blocks is revoked long before the limit of a wait, and that pins nothing.
// stats: stream=1
// options: inspect_ms=100000
#define KNOWN_FAULTS
#include "budget.h"
static int ends[2];
static _Atomic int is_inside;
static void awaits_byte(void *unused) {
  FRAME;
  char byte;
  __atomfix_metered_acquire(LOCK(0), X, 1, frame);
  is_inside = 1;
  CHECK(read(ends[0], &byte, 1) == 1);
  RELEASE(0, 1), (void)unused;
}
int main(void) {
  CHECK(!pipe(ends));
  struct rival *holder = rival(awaits_byte, 0);
  while (!is_inside) doze(1);
  doze(100);
  guarded(0, 0);
  CHECK(!is_pinned(0) && write(ends[1], "", 1) == 1 && passes(holder));
  return 0;
}
