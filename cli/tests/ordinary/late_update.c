// A lost update behind millions of lock calls, which only a schedule with sampled steps gets past.
#include <assert.h>
#include <pthread.h>
static pthread_mutex_t m; static long total, spent;
static void *work(void *unused) {
  for (int i = 0; i < 400000; i++) pthread_mutex_lock(&m), spent++, pthread_mutex_unlock(&m);
  return unused;
}
static void *add(void *unused) {
  pthread_mutex_lock(&m); long old = total; pthread_mutex_unlock(&m);
  pthread_mutex_lock(&m), total = old + 1, pthread_mutex_unlock(&m);
  return unused;
}
static void both(void *(*run)(void *)) { pthread_t t; pthread_create(&t, 0, run, 0), run(0), pthread_join(t, 0); }
int main(void) { both(work), both(add); assert(total == 2); }
