// Threads that meet at a precaution by type pin it, unless their regions begin with different objects or the holder stays too long. Then the
// wait ends, and the lock pauses. A pinned lock is waited for, and stays on.
// stats: timeout>=2
// options: inspect_ms=100000
#define KNOWN_FAULTS
#include "budget.h"
static object one, another;
static void enters(void *subject) {
  FRAME;
  __atomfix_metered_acquire(LOCK(0), X, 2, subject, frame);
  RELEASE(0, 2);
}
int main(void) {
  FRAME;
  __atomfix_metered_acquire(LOCK(0), R, 1, &one, frame);
  CHECK(passes(rival(enters, &one)) && !is_pinned(0) && pauses(0) == 1);
  RELEASE(0, 1);
  for (int i = 0; i < 10; i++) {
    __atomfix_metered_acquire(LOCK(0), R, 1, &one, frame);
    struct rival *apart = rival(enters, &another);
    doze(5);
    RELEASE(0, 1);
    CHECK(passes(apart) && !is_pinned(0));
  }
  MEET(0, __atomfix_metered_acquire(LOCK(0), R, 1, &one, frame), enters, &one, RELEASE(0, 1));
  ACQUIRE(0, R, 1);
  struct rival *late = rival(enters, &another);
  doze(100);
  CHECK(is_kept_out(late));
  RELEASE(0, 1);
  CHECK(passes(late));
  for (int i = 0; i < 2000000; i++) guarded(0, 0);
  CHECK(is_on(0) && !is_pinned(1));
  return 0;
}
