// An injected order does not make a forked child wait for threads that only its parent has, and still orders the child's own.
// stats: none
#include <sys/wait.h>
#include "hooks.h"
void __atomfix_order(void *order, uint32_t role);
enum { HAPPENED, EXPECT, FINISHED, AWAIT_FIRST, AWAIT_ALL };
static volatile int go, used;
static void *user(void *unused) {
  await(&go);
  doze(5);
  used = 1;
  __atomfix_order(LOCK(0), HAPPENED);
  __atomfix_order(LOCK(1), FINISHED);
  return unused;
}
int main(void) {
  __atomfix_order(LOCK(1), EXPECT);
  pthread_t thread = start(user, 0);
  int status;
  if (fork()) {
    CHECK(wait(&status) > 0 && !status);
  } else {
    __atomfix_order(LOCK(0), AWAIT_FIRST);
    __atomfix_order(LOCK(1), AWAIT_ALL);
    __atomfix_order(LOCK(1), EXPECT);
    thread = start(user, 0);
  }
  raise_flag(&go);
  __atomfix_order(LOCK(1), AWAIT_ALL);
  CHECK(used);
  finish(thread);
  return 0;
}
