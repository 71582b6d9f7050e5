// A slot is reserved atomically, and then filled. A lock around the filling alone repairs neither writer.
// patch: void add_twice(int value) {\n+  pthread_mutex_lock(
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

struct slot {
  int key, value;
};

static struct slot *slots;
static _Atomic int used;

void add(int value) {
  struct slot *slot = &slots[used++];
  slot->key = 1;
  slot->value = value;
}

void add_twice(int value) {
  struct slot *slot = &slots[used++];
  slot->key = 1;
  slot->value = 2 * value;
}

int multiply(void) {
  int count = used;
  int product = 1;
  for (int n = 0; n < count; n++)
    product *= slots[n].key * slots[n].value;
  return product;
}

static void *work(void *unused) {
  add(1);
  return unused;
}

int main(void) {
  pthread_t thread;
  slots = calloc(4, sizeof *slots);
  pthread_create(&thread, 0, work, 0);
  assert(multiply() == 1);
  pthread_join(thread, 0);
}
