/* Five threads may lose an update. The files beside this one depend on its text. */
#include <assert.h>
#include <pthread.h>
static int x;
static void *add(void *unused) { int seen = x; x = seen + 1; return unused; }
int main(void) {
  pthread_t threads[5];
  for (int i = 0; i < 5; i++) pthread_create(&threads[i], 0, add, 0);
  for (int i = 0; i < 5; i++) pthread_join(threads[i], 0);
  assert(x == 5);
}
