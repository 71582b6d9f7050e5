// A lookup adds the missing entry under its read lock, which macros take.
// patch: -  READ_LOCK(&lock);\n+  WRITE_LOCK(&lock);
#include <assert.h>
#include <pthread.h>

#define READ_LOCK(l) pthread_rwlock_rdlock(l)
#define WRITE_LOCK(l) pthread_rwlock_wrlock(l)
#define UNLOCK(l) pthread_rwlock_unlock(l)

static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
static int keys[2], count;

static void *intern(void *p) {
  READ_LOCK(&lock);
  if (keys[0] != 7)
    keys[count++] = 7;
  UNLOCK(&lock);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, intern, 0);
  intern(0);
  pthread_join(t, 0);
  assert(count == 1);
}
