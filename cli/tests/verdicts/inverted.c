// Two mutexes are locked in both orders, but never at the same time. Only `apart` and `wait` are lock-order inversions.
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static pthread_mutex_t first, second, outer;
static const char *name;
static int is(const char *own) { return !strcmp(name, own); }

static void move(pthread_mutex_t *from, pthread_mutex_t *to) {
  if (is("gated")) pthread_mutex_lock(&outer);
  pthread_mutex_lock(from);
  if (is("tried")) pthread_mutex_trylock(to);
  else pthread_mutex_lock(to);
  pthread_mutex_unlock(to);
  pthread_mutex_unlock(from);
  if (is("gated")) pthread_mutex_unlock(&outer);
}

// The wait takes `first` again while `second` is held.
static void nap(void) {
  static pthread_cond_t never;
  pthread_mutex_lock(&first);
  pthread_mutex_lock(&second);
  pthread_cond_timedwait(&never, &first, &(struct timespec){0});
  pthread_mutex_unlock(&second);
  pthread_mutex_unlock(&first);
}

static void *deposit(void *unused) {
  move(&first, &second);
  return unused;
}

int main(int count, char **arguments) {
  pthread_t thread;
  name = arguments[count - 1];
  if (is("alone")) move(&first, &first);
  pthread_create(&thread, NULL, deposit, NULL);
  pthread_join(thread, NULL);
  if (is("renewed")) {
    pthread_mutex_destroy(&first);
    pthread_mutex_init(&first, NULL);
  }
  if (is("wait")) nap();
  else move(&second, &first);
}
