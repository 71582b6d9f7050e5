/* A loop polls a set, takes a library's mutex for a moment, and clears the set. Only `total` has a mutex, which `refund` forgets. */
#include <pthread.h>

void enter(pthread_mutex_t *), leave(pthread_mutex_t *);
int poll_set(void *), clear_set(void *);

struct worker { volatile long events, rounds; };
static pthread_mutex_t *mutex = &(pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
static struct worker workers[2];
void *set;
long total;

void refund(void) { total--; }
void skip(struct worker *worker) { worker->rounds++; }

static void *work(void *argument) {
  struct worker *worker = argument;
  for (int i = 0; i < 20; i++) {
    worker->events++, poll_set(set);
    worker->events++, worker->rounds++;
    enter(mutex), total++, leave(mutex);
    worker->rounds++, clear_set(set);
  }
  if (worker->events < 0) refund(), skip(worker);
  return NULL;
}

int main(void) {
  pthread_t threads[2];
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], NULL, work, &workers[i]);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], NULL);
}
