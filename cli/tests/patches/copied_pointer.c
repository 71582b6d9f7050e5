// A handler is tested under the mutex and called after the unlock. So is one in a function that never runs.
// patch: Copy handler before the unlock in ring and knock
// patch: +    void (*handler_copy)(void) = bell->handler;\n     pthread_mutex_unlock(&bell->mutex);\n-    bell->handler();\n+    handler_copy();
// not: +  pthread_mutex
#include <pthread.h>

struct bell {
  pthread_mutex_t mutex;
  void (*handler)(void);
};

static void ring(struct bell *bell) {
  pthread_mutex_lock(&bell->mutex);
  if (bell->handler) {
    pthread_mutex_unlock(&bell->mutex);
    bell->handler();
    return;
  }
  pthread_mutex_unlock(&bell->mutex);
}

void knock(struct bell *door) {
  pthread_mutex_lock(&door->mutex);
  int is_heard = door->handler != 0;
  pthread_mutex_unlock(&door->mutex);
  if (is_heard)
    door->handler();
}

static void *detach(void *p) {
  struct bell *bell = p;
  pthread_mutex_lock(&bell->mutex);
  bell->handler = 0;
  pthread_mutex_unlock(&bell->mutex);
  return p;
}

static void listen(void) {}

int main(void) {
  static struct bell bell = {PTHREAD_MUTEX_INITIALIZER, listen};
  pthread_t t;
  pthread_create(&t, 0, detach, &bell);
  ring(&bell);
  pthread_join(t, 0);
}
