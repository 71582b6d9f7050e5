// Two functions initialize the mutex on first use and set a flag without it. The test runs only one of them beside a thread.
// patch: void use_console(void) {\n+  prepare();\n+  pthread_mutex_lock(&m);
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t m;
static int is_ready, outputs, width;

static void prepare(void) {
  if (is_ready)
    return;
  pthread_mutex_init(&m, 0);
  is_ready = 1;
}

void use_console(void) {
  outputs = outputs | 1;
  prepare();
}

void use_file(int n) {
  width = 0;
  outputs = outputs | 2;
  width = n;
  prepare();
}

int current_width(void) {
  pthread_mutex_lock(&m);
  int found = outputs ? width : 0;
  pthread_mutex_unlock(&m);
  return found;
}

static void *print(void *p) {
  assert(current_width());
  return p;
}

int main(void) {
  pthread_t t;
  use_file(1);
  pthread_create(&t, 0, print, 0);
  use_file(5);
  pthread_join(t, 0);
  use_console();
}
