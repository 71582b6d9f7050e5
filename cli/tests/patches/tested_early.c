// A farewell runs at the close, or at once if that was earlier, and never under the mutex. The flag is tested only before the lock.
// patch: +  if (closed) {\n+    pthread_mutex_unlock(&mutex);\n+    farewell();\n+    return;\n+  }\n   pending = farewell;
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static _Atomic int closed;
static void (*pending)(void);
static int said;

static void on_close(void (*farewell)(void)) {
  if (closed) {
    farewell();
    return;
  }
  pthread_mutex_lock(&mutex);
  pending = farewell;
  pthread_mutex_unlock(&mutex);
}

static void *finish(void *p) {
  closed = 1;
  pthread_mutex_lock(&mutex);
  void (*due)(void) = pending;
  pthread_mutex_unlock(&mutex);
  if (due)
    due();
  return p;
}

static void say(void) { said++; }

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, finish, 0);
  on_close(say);
  pthread_join(t, 0);
  assert(said == 1);
}
