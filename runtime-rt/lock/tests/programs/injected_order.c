// Injected orders: a wait ends when its event has happened; one that would never end is revoked once.
// stats: timeout=1
// options: inspect_ms=40
#include "hooks.h"
void __atomfix_order(void *order, uint32_t role);
enum { HAPPENED, EXPECT, FINISHED, AWAIT_FIRST, AWAIT_ALL };
static int initialized, used;
static void *user(void *unused) {
  __atomfix_order(LOCK(0), AWAIT_FIRST);
  CHECK(initialized);
  doze(5);
  __atomic_add_fetch(&used, 1, __ATOMIC_RELAXED);
  __atomfix_order(LOCK(1), FINISHED);
  return unused;
}
int main(void) {
  // With one thread there is nobody to wait for.
  __atomfix_order(LOCK(3), AWAIT_FIRST);
  for (int i = 0; i < 3; i++) __atomfix_order(LOCK(1), EXPECT), pthread_detach(start(user, 0));
  doze(5);
  initialized = 1;
  __atomfix_order(LOCK(0), HAPPENED);
  __atomfix_order(LOCK(1), AWAIT_ALL);
  CHECK(used == 3);
  for (int i = 0; i < 100; i++) __atomfix_order(LOCK(2), AWAIT_FIRST);
  return 0;
}
