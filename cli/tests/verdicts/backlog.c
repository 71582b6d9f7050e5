// The producer is faster than the consumer but for its sleeps, so a schedule that is fair by steps never drains the backlog.
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

static atomic_int backlog = 2, work, stops;
static int is_open = 1;

static void *produce(void *unused) {
  while (!stops) {
    backlog++;
    usleep(1);
  }
  return unused;
}

static void *observe(void *unused) { return is_open ? unused : &is_open; }

int main(void) {
  pthread_t producer, observer;
  pthread_create(&producer, 0, produce, 0);
  do
    for (int i = 0; i < 200; i++) work++;
  while (--backlog > 0);
  stops = 1;
  pthread_join(producer, 0);
  pthread_create(&observer, 0, observe, 0);
  is_open = 0;
  pthread_join(observer, 0);
}
