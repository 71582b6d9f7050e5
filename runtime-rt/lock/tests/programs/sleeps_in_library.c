// A holder that waits inside a library, in a function that is not interposed, loses its hold when a waiter inspects it.
// stats: blocked=1
// options: inspect_ms=20
// library: libpolls.c
#include <dlfcn.h>
#include "hooks.h"
static int ends[2];
static volatile int held;
static void *body(void *unused) {
  FRAME;
  await_asleep(&held);
  ACQUIRE(0, X, 2);
  CHECK(write(ends[1], "x", 1) == 1);
  RELEASE(0, 2);
  return unused;
}
int main(void) {
  FRAME;
  void (*await_input)(int);
  *(void **)&await_input = dlsym(dlopen(LIBRARY, RTLD_NOW), "await_input");
  CHECK(await_input && !pipe(ends));
  pthread_t thread = start(body, 0);
  ACQUIRE(0, X, 1);
  raise_number(&held);
  await_input(ends[0]);
  RELEASE(0, 1);
  finish(thread);
  return 0;
}
