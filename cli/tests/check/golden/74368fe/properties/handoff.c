// A test of a synchronous queue, with its sleeps deleted: a put blocks until it is taken or interrupted.
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>

static sem_t released;
static _Atomic int offered, interrupted;

bool queue_put(int item) {
  offered = item;
  sem_wait(&released);
  return !interrupted;
}

int queue_take(void) {
  int item = offered;
  sem_post(&released);
  return item;
}

void queue_interrupt(void) {
  interrupted = true;
  sem_post(&released);
}

static void *produce(void *unused) {
  int item = 1;
  while (queue_put(item)) item++;
  assert(item == 2);
  return NULL;
}

int main(void) {
  sem_init(&released, 0, 0);
  pthread_t producer;
  pthread_create(&producer, NULL, produce, NULL);
  int taken = queue_take();
  assert(taken == 1);
  queue_interrupt();
  pthread_join(producer, NULL);
}
