// A callback may still run after watch_cancel has returned and its data is freed.
#include <pthread.h>
#include <stdlib.h>

struct watch {
  _Atomic int is_cancelled;
  void (*callback)(int *);
  int *data;
};

void watch_init(struct watch *watch, void (*callback)(int *), int *data) {
  *watch = (struct watch){.callback = callback, .data = data};
}

void watch_fire(struct watch *watch) {
  if (!watch->is_cancelled) watch->callback(watch->data);
}

void watch_cancel(struct watch *watch) {
  watch->is_cancelled = 1;
}

static void count(int *data) { ++*data; }

static void *fire(void *watch) {
  watch_fire(watch);
  return NULL;
}

int main(void) {
  struct watch watch;
  pthread_t thread;
  int *data = calloc(1, sizeof *data);
  watch_init(&watch, count, data);
  pthread_create(&thread, NULL, fire, &watch);
  watch_cancel(&watch);
  free(data);
  pthread_join(thread, NULL);
}
