// A lock of any kind whose holder keeps spinning for its waiter steps back at that place only, and comes back.
// stats: spinning|timeout>=4
// options: inspect_ms=20
#include "scopes.h"
enum { BY_TYPE, BY_OBJECT, BY_MUTEX, TAKEN, KINDS };
enum { STALLING = 1, OTHER = 2 };
static object thing;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void enters(void *kind) {
  FRAME;
  if ((intptr_t)kind == BY_TYPE) ACQUIRE(BY_TYPE, X, 3), RELEASE(BY_TYPE, 3);
  if ((intptr_t)kind == BY_OBJECT) OPEN(BY_OBJECT, X, 3), TOUCH(BY_OBJECT, &thing, X), CLOSE(BY_OBJECT, 3);
  if ((intptr_t)kind == BY_MUTEX) locks(&mutex);
  if ((intptr_t)kind == TAKEN) OPEN(TAKEN, X, STALLING), TAKE(TAKEN, &mutex), CLOSE(TAKEN, STALLING);
}

static int spins_for(struct rival *other) {
  while (!other->done) {
  }
  return 1;
}

// Holds the lock from a place on, after an earlier hold of the same frame, and meanwhile does something with a rival.
static int holding(intptr_t kind, uint32_t label, int (*meanwhile)(struct rival *)) {
  FRAME;
  if (kind == BY_TYPE) ACQUIRE(kind, X, 4), ACQUIRE(kind, X, label);
  if (kind == BY_OBJECT) OPEN(kind, X, 4), TOUCH(kind, &thing, X), OPEN(kind, X, label), TOUCH(kind, &thing, X);
  if (kind == BY_MUTEX) pthread_mutex_lock(&mutex), OPEN(kind, X, label), PIN(kind), pthread_mutex_unlock(&mutex);
  if (kind == TAKEN) pthread_mutex_lock(&mutex);
  struct rival *other = rival(enters, (void *)kind);
  int result = meanwhile(other);
  if (kind == BY_TYPE) RELEASE(kind, label);
  if (kind == BY_OBJECT || kind == BY_MUTEX) CLOSE(kind, label);
  if (kind == TAKEN) pthread_mutex_unlock(&mutex);
  CHECK(passes(other));
  return result;
}

int main(void) {
  for (int kind = 0; kind < KINDS; kind++) {
    int stalls = 0;
    while (!steps_back(kind)) holding(kind, STALLING, spins_for), stalls++;
    CHECK(stalls < 40 && (kind != BY_TYPE || stalls > 1));
    // The second half of a lock counts its revocations.
    atomfix_lock before = *LOCK(kind);
    CHECK(holding(kind, STALLING, passes));
    CHECK(!memcmp(before.bytes + 24, LOCK(kind)->bytes + 24, 32) || !steps_back(kind));
    CHECK(kind == TAKEN || holding(kind, OTHER, is_kept_out));
  }
  for (int kind = 0; kind < KINDS; kind++) {
    while (steps_back(kind)) holding(kind, STALLING, is_kept_out);
    CHECK(holding(kind, STALLING, is_kept_out));
  }
  return 0;
}
