// Two threads drop their references at once.
// patch: +  if (__atomic_sub_fetch(&o->references, 1, __ATOMIC_SEQ_CST) == 0)
// patch: +  __atomic_fetch_add(&o->references, 1, __ATOMIC_SEQ_CST);
// not: _Atomic
#include <pthread.h>
#include "counted.h"

static void *use(void *o) {
  release(o);
  return 0;
}

int main(void) {
  struct object *o = calloc(1, sizeof *o);
  pthread_t t;
  retain(o);
  retain(o);
  pthread_create(&t, 0, use, o);
  release(o);
  pthread_join(t, 0);
}
