// `taken` is also set while another thread holds the mutex.
// patch: -  if (enabled && !taken)\n+  if (enabled)
// patch: -  if (taken) {\n-    taken = 0;\n-    pthread_mutex_unlock(&mutex);\n-  }\n+  taken = 0;\n+  pthread_mutex_unlock(&mutex);
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
int enabled = 1, taken, lines;

static void enter(void) {
  pthread_mutex_lock(&mutex);
  taken = 1;
}

static void *print(void *p) {
  if (enabled && !taken)
    enter();
  lines = lines + 1;
  if (taken) {
    taken = 0;
    pthread_mutex_unlock(&mutex);
  }
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, print, 0);
  print(0);
  pthread_join(t, 0);
  assert(lines == 2);
}
