// The gate may open before the thread waits.
// patch: +  while (!own->is_open)\n+    pthread_cond_wait
#include <pthread.h>

struct gate {
  pthread_mutex_t lock;
  pthread_cond_t opened;
  int is_open;
};

static void *pass(void *argument) {
  struct gate *own = argument;
  pthread_mutex_lock(&own->lock);
  pthread_cond_wait(&own->opened, &own->lock);
  pthread_mutex_unlock(&own->lock);
  return 0;
}

static void open_gate(struct gate *gate) {
  pthread_mutex_lock(&gate->lock);
  gate->is_open = 1;
  pthread_cond_signal(&gate->opened);
  pthread_mutex_unlock(&gate->lock);
}

int main(void) {
  static struct gate gate = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, 0};
  pthread_t t;
  pthread_create(&t, 0, pass, &gate);
  open_gate(&gate);
  pthread_join(t, 0);
}
