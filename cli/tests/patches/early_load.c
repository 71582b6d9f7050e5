// The value is read before the flag that says that it is there, also in a function that never runs.
// patch: may have the same fault, in twice.
// patch: -  int seen = value;\n   if (!ready)\n     return -1;\n+  int seen = value;
#include <assert.h>
#include <pthread.h>

static _Atomic int ready;
static int value;

static int poll_value(void) {
  int seen = value;
  if (!ready)
    return -1;
  return seen;
}

int twice(void) {
  int seen = value;
  if (ready)
    return 2 * seen;
  return -1;
}

static void *publish(void *p) {
  value = 7;
  ready = 1;
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, publish, 0);
  assert(poll_value() != 0);
  pthread_join(t, 0);
}
