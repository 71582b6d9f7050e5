// A holder that yields in a loop until its waiter is done gives up without an inspection. One yield gives up nothing.
// stats: spinning=2
// options: inspect_ms=100000
#include <threads.h>
#include "scopes.h"
static object shared;
static void acquires(void *frame) { ACQUIRE(0, X, 3), RELEASE(0, 3); }
int main(void) {
  FRAME;
  ACQUIRE(0, X, 1);
  struct rival *waiter = rival(acquires, frame);
  CHECK(is_kept_out(waiter) && !sched_yield() && is_kept_out(waiter));
  while (!waiter->done) sched_yield();
  OPEN(1, X, 2);
  TOUCH(1, &shared, X);
  for (waiter = rival(reads, &shared); !waiter->done;) thrd_yield();
  return 0;
}
