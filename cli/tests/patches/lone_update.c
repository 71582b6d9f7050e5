// The two checks with their stores must exclude each other. The decrement needs no lock.
// patch: pthread_mutex_lock
// not: );\n   atomic_fetch_sub(&pending, 1);
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int pending = 1, idle;

static void finish(void) {
  atomic_fetch_sub(&pending, 1);
}

static void announce(void) {
  if (atomic_load(&pending) == 0)
    atomic_store(&idle, 1);
}

static void submit(void) {
  if (atomic_fetch_add(&pending, 1) == 0)
    atomic_store(&idle, 0);
}

static void *work(void *p) {
  finish();
  announce();
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, work, 0);
  submit();
  pthread_join(t, 0);
  assert(!atomic_load(&idle));
}
