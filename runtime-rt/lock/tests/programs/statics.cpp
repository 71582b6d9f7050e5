// Waits inside libstdc++: for a static local that another thread initializes, and for a future with a time limit.
// stats: meet>=2
#include <future>
#include "hooks.h"
static volatile int initializing, held;
static int first() {
  FRAME;
  raise_flag(&initializing);
  await(&held);
  ACQUIRE(0, X, 2);
  RELEASE(0, 2);
  return 7;
}
static void *value(void *unused) {
  static int once = first();
  CHECK(once == 7);
  return unused;
}
int main() {
  FRAME;
  pthread_t thread = start(value, 0);
  await(&initializing);
  ACQUIRE(0, X, 1);
  raise_flag(&held);
  value(0);
  ACQUIRE(1, X, 3);
  std::promise<int> never;
  CHECK(never.get_future().wait_for(std::chrono::milliseconds(1)) == std::future_status::timeout);
  CHECK(is_free(1, X));
  finish(thread);
  return 0;
}
