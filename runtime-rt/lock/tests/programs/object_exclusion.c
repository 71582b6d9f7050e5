// No update is lost or seen halfway while objects go from private to read-mostly to contended. Ordered locking reports no cycle.
// stats: none
// options: inspect_ms=100000
#include "scopes.h"
enum { THREADS = 4, OBJECTS = 64, ROUNDS = 60000 };
static object objects[OBJECTS + 1];
static long updates;
static void *body(void *number) {
  unsigned me = (unsigned)(uintptr_t)number, random = me;
  long mine = 0;
  for (int i = 0; i < ROUNDS; i++) {
    FRAME;
    random = random * 1103515245 + 12345;
    unsigned r = random >> 12, phase = (unsigned)i / 5000 % 3;
    object *first = &objects[phase == 0 ? me * 16 + r % 15 : phase == 1 ? r % OBJECTS : r % 2];
    uint32_t mode = r / 64 % (phase == 1 ? 500 : 2) ? R : X;
    OPEN(me % 2, mode, 1);
    for (object *it = first; it <= first + (i % 4 == 0); it++) {
      TOUCH(me % 2, it, mode);
      CHECK(it->a == it->b);
      if (mode == X) it->a = it->a + 1;
      if (i % 15001 == 0) doze(1);
      if (mode == X) it->b = it->b + 1, mine++;
    }
    CLOSE(me % 2, 1);
  }
  __atomic_add_fetch(&updates, mine, __ATOMIC_RELAXED);
  return 0;
}
int main(void) {
  pthread_t threads[THREADS];
  for (uintptr_t i = 0; i < THREADS; i++) threads[i] = start(body, (void *)i);
  for (int i = 0; i < THREADS; i++) finish(threads[i]);
  for (int i = 0; i <= OBJECTS; i++) updates -= objects[i].b;
  CHECK(updates == 0);
  return 0;
}
