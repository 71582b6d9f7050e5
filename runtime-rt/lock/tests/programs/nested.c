// A callee under its caller's hold needs no room, and its release ends nothing. It gets a hold of its own if that of the caller is too weak or gone.
// stats: sleep=1
#include "hooks.h"
__attribute__((noinline)) static void descend(int depth, int mode, int excluded) {
  FRAME;
  ACQUIRE(0, mode, 2);
  if (depth) descend(depth - 1, mode, excluded);
  else CHECK(is_held(0, excluded));
  RELEASE(0, 2);
}
int main(void) {
  FRAME;
  ACQUIRE(0, U, 1);
  descend(40, U, U);
  descend(0, X, R);
  CHECK(is_free(0, R) && is_held(0, U));
  usleep(1000);
  descend(0, U, U);
  CHECK(is_free(0, X));
  return 0;
}
