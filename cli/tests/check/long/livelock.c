/* After many steps with yields, two threads give way to each other for ever. */
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>

static atomic_int work, wants[2], arrived;

static void *enter(void *second) {
  int me = second != NULL;
  for (int i = 0; i < 600; i++) work++, sched_yield();
  for (;;) {
    wants[me] = 1;
    sched_yield();
    wants[me] = 0;
    if (arrived) return NULL;
  }
}

int main(void) {
  pthread_t other;
  pthread_create(&other, NULL, enter, &other);
  enter(NULL);
}
