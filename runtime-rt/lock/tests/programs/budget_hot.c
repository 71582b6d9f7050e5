// A hot precaution pauses, and resumes at a later wait; a cold one and a repair stay on. A malformed budget is the default.
// stats: none
// options: max_overhead=lots:sandbox=1
// stderr: atomfix: ATOMFIX_OPTIONS: the default budget applies, since max_overhead takes a percentage or 'none': 'max_overhead=lots'
#include "budget.h"
int main(void) {
  FRAME;
  guarded(1, 0);
  while (is_on(0)) {
    guarded(0, 0);
    ACQUIRE(2, X, 2);
    RELEASE(2, 2);
  }
  CHECK(is_on(1) && is_on(2));
  while (!is_on(0)) usleep(1000);
  uint32_t before = pauses(0);
  while (is_on(0)) guarded(0, 0);
  CHECK(pauses(0) == before + 1 && is_on(1));
  return 0;
}
