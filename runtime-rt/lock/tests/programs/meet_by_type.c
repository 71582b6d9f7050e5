// Threads that meet at a precaution by type pin it, unless they use different memory, only read, or the holder gives up. If the holder stays too long, the wait
// ends, and the lock pauses. A pinned lock is waited for, and stays on.
// stats: sleep=1 timeout>=1
// options: inspect_ms=100000
#define KNOWN_FAULTS
#define LISTS_USES 1
#include "budget.h"
static long data[2];
static void enters(void *written) {
  FRAME;
  __atomfix_metered_acquire(LOCK(0), X, 2, frame);
  if (is_on(0)) __atomfix_touch(LOCK(0), &data[0], 8, 0), __atomfix_touch(LOCK(0), written, 8, 1);
  RELEASE(0, 2);
}
static void awaits_resumption(void) { while (!is_on(0)) doze(1); }
#define READ (awaits_resumption(), __atomfix_metered_acquire(LOCK(0), R, 1, frame), __atomfix_touch(LOCK(0), &data[0], 8, 0))
int main(void) {
  FRAME;
  READ;
  CHECK(passes(rival(enters, &data[0])) && !is_pinned(0) && pauses(0) == 1);
  RELEASE(0, 1);
  for (int i = 0; i < 10; i++) {
    READ;
    struct rival *apart = rival(enters, &data[1]);
    doze(1);
    RELEASE(0, 1);
    CHECK(passes(apart) && !is_pinned(0));
  }
  READ;
  struct rival *awaited = rival(enters, &data[0]);
  doze(5), usleep(1);
  CHECK(passes(awaited) && !is_pinned(0));
  RELEASE(0, 1);
  MEET(0, READ, enters, &data[0], RELEASE(0, 1));
  ACQUIRE(0, R, 1);
  struct rival *late = rival(enters, &data[1]);
  doze(100);
  CHECK(is_kept_out(late));
  RELEASE(0, 1);
  CHECK(passes(late));
  for (int i = 0; i < 2000000; i++) guarded(0, 0);
  CHECK(is_on(0) && !is_pinned(1));
  return 0;
}
