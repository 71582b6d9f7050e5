// The flag is set before the value that it announces.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int value, is_ready;

static void *publish(void *unused) {
  atomic_store_explicit(&is_ready, 1, memory_order_release);
  atomic_store_explicit(&value, 1, memory_order_relaxed);
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, publish, NULL);
  if (atomic_load_explicit(&is_ready, memory_order_acquire))
    assert(atomic_load_explicit(&value, memory_order_relaxed));
  pthread_join(thread, NULL);
}
