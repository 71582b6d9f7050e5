// The same in C, where the callback is copied under a mutex. The new mutex is taken before that one.
// patch: Wait for a running callback in cancel
// patch: PTHREAD_MUTEX_RECURSIVE
#include <pthread.h>
#include <stdlib.h>

struct timer {
  pthread_mutex_t mutex;
  void (*callback)(int *);
  int *state;
};

struct timer *make(void (*callback)(int *), int *state) {
  struct timer *timer = calloc(1, sizeof *timer);
  pthread_mutex_init(&timer->mutex, 0);
  timer->callback = callback;
  timer->state = state;
  return timer;
}

void fire(struct timer *timer) {
  pthread_mutex_lock(&timer->mutex);
  void (*due)(int *) = timer->callback;
  pthread_mutex_unlock(&timer->mutex);
  if (due)
    due(timer->state);
}

void cancel(struct timer *timer) {
  pthread_mutex_lock(&timer->mutex);
  timer->callback = 0;
  pthread_mutex_unlock(&timer->mutex);
}

static void tick(int *count) { ++*count; }

static void *run(void *p) {
  fire(p);
  return p;
}

int main(void) {
  int *ticks = calloc(1, sizeof *ticks);
  struct timer *timer = make(tick, ticks);
  pthread_t t;
  pthread_create(&t, 0, run, timer);
  cancel(timer);
  free(ticks);
  pthread_join(t, 0);
}
