// A macro reads the level just before the lock, in two functions, and only one of them runs.
// patch: Widen the critical section of m in emit
// patch: uses of the data in emit_twice
#include <assert.h>
#include <pthread.h>

#define IS_MUTED(target) (target->level == 0)

static pthread_mutex_t m = PTHREAD_MUTEX_INITIALIZER;
static struct sink { int level, lines; } sink = {1, 0};

void emit(struct sink *target) {
  if (IS_MUTED(target))
    return;
  pthread_mutex_lock(&m);
  target->lines++;
  pthread_mutex_unlock(&m);
}

void emit_twice(struct sink *target) {
  if (IS_MUTED(target))
    return;
  pthread_mutex_lock(&m);
  target->lines += 2;
  pthread_mutex_unlock(&m);
}

void reload(struct sink *target) {
  pthread_mutex_lock(&m);
  target->level = 0;
  target->level = 2;
  pthread_mutex_unlock(&m);
}

static void *work(void *p) {
  emit(&sink);
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, work, 0);
  reload(&sink);
  pthread_join(t, 0);
  assert(sink.lines == 1);
}
