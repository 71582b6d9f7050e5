// A slot is reserved by a call, and then filled. A lock around the filling alone repairs no writer.
// patch: void add_twice(int value) {\n+  pthread_mutex_lock(
// patch: void add_one(void) {\n+  pthread_mutex_lock(
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

struct slot {
  int key, value;
};

static struct slot *slots;
static pthread_mutex_t calls_mutex = PTHREAD_MUTEX_INITIALIZER;
int calls;

static int reserve(int count) {
  static _Atomic int used;
  return (used += count) - count;
}

void add(int value) {
  struct slot *slot = &slots[reserve(1)];
  pthread_mutex_lock(&calls_mutex);
  calls++;
  pthread_mutex_unlock(&calls_mutex);
  slot->key = 1;
  slot->value = value;
}

void add_twice(int value) {
  struct slot *slot = &slots[reserve(1)];
  pthread_mutex_lock(&calls_mutex);
  calls++;
  pthread_mutex_unlock(&calls_mutex);
  slot->key = 1;
  slot->value = 2 * value;
}

void add_one(void) {
  struct slot *slot = &slots[reserve(1)];
  slot->key = 1;
  slot->value = 1;
}

int multiply(void) {
  int count = reserve(0);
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
