// A check comes before the lock, in a function that is also called under the mutex, which is recursive.
// patch: +  TAKE(&s->lock);\n+  if (s->size == 0) {\n+    DROP(&s->lock);
#include <assert.h>
#include <pthread.h>

#define TAKE(m) pthread_mutex_lock(m)
#define DROP(m) pthread_mutex_unlock(m)

struct stack {
  pthread_mutex_t lock;
  int size, items[2];
};

static void stack_init(struct stack *s) {
  pthread_mutexattr_t kind;
  pthread_mutexattr_init(&kind);
  pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE);
  pthread_mutex_init(&s->lock, &kind);
  s->size = 1;
  s->items[0] = 7;
}

static int top(struct stack *s) {
  if (s->size == 0)
    return 7;
  TAKE(&s->lock);
  int item = s->size > 0 ? s->items[s->size - 1] : -1;
  DROP(&s->lock);
  return item;
}

static void *pop(void *p) {
  struct stack *s = p;
  TAKE(&s->lock);
  top(s);
  s->size--;
  DROP(&s->lock);
  return p;
}

int main(void) {
  struct stack s;
  pthread_t t;
  stack_init(&s);
  pthread_create(&t, 0, pop, &s);
  assert(top(&s) == 7);
  pthread_join(t, 0);
}
