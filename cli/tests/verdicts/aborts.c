// Two bugs whose checks end in one function. An argument selects the second.
#include <pthread.h>
#include <stdlib.h>

static _Atomic int count;

static void die(void) { abort(); }

static void *add(void *unused) {
  count = count + 1;
  return unused;
}

int main(int arguments, char **unused) {
  pthread_t thread;
  pthread_create(&thread, 0, add, unused);
  if (arguments > 1 && count) die();
  add(0);
  pthread_join(thread, 0);
  if (arguments == 1 && count != 2) die();
}
