// An announced mutex that waits at a semaphore ends no hold, unless its owner waits for that hold.
// stats: program-lock|cycle=1
// options: inspect_ms=60000
#include <semaphore.h>
#include "hooks.h"
void __atomfix_library_mutex(void *mutex, uint32_t what);
enum { LOCKS = 3, LOCKED = 5, UNLOCKS = 7 };
static sem_t mutex;
static volatile int holder;
static void enter(void) {
  __atomfix_library_mutex(&mutex, LOCKS);
  CHECK(!sem_wait(&mutex));
  __atomfix_library_mutex(&mutex, LOCKED);
}
static void leave(void) {
  __atomfix_library_mutex(&mutex, UNLOCKS);
  CHECK(!sem_post(&mutex));
}
static void *holds(void *lock) {
  FRAME;
  ACQUIRE((long)lock, X, 1);
  raise_number(&holder);
  enter();
  leave();
  RELEASE((long)lock, 1);
  return 0;
}
int main(void) {
  FRAME;
  CHECK(!sem_init(&mutex, 0, 1));
  for (long lock = 0; lock < 2; lock++) {
    enter();
    holder = 0;
    pthread_t thread = start(holds, (void *)lock);
    await_asleep(&holder);
    if (lock == 0) CHECK(is_held(0, X));
    else ACQUIRE(1, X, 2), RELEASE(1, 2);
    leave();
    finish(thread);
  }
  return 0;
}
