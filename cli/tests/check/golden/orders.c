/* Store buffering: a release store may pass a later load. The files beside this one depend on its text. */
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
static atomic_int x, y;
static int a;
static void *one(void *unused) { x = 1; a = y; return unused; }
int main(void) {
  pthread_t other;
  pthread_create(&other, 0, one, 0);
  atomic_store_explicit(&y, 1, memory_order_release);
  int b = x;
  pthread_join(other, 0);
  assert(a || b);
}
