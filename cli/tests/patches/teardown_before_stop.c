// The job is freed under the mutex, but the worker runs it outside that. The join must stay behind the unlock and the signal.
// patch: pthread_join(queue->worker, 0);\n+  free(queue->job);
#include <pthread.h>
#include <stdlib.h>

struct queue {
  pthread_mutex_t mutex;
  pthread_cond_t changed;
  pthread_t worker;
  int is_closed;
  int *job;
  void (*run)(int *);
};

static void *work(void *argument) {
  struct queue *queue = argument;
  pthread_mutex_lock(&queue->mutex);
  if (!queue->is_closed) {
    int *job = queue->job;
    pthread_mutex_unlock(&queue->mutex);
    queue->run(job);
    pthread_mutex_lock(&queue->mutex);
  }
  while (!queue->is_closed)
    pthread_cond_wait(&queue->changed, &queue->mutex);
  pthread_mutex_unlock(&queue->mutex);
  return 0;
}

void queue_close(struct queue *queue) {
  pthread_mutex_lock(&queue->mutex);
  queue->is_closed = 1;
  free(queue->job);
  pthread_mutex_unlock(&queue->mutex);
  pthread_cond_signal(&queue->changed);
  pthread_join(queue->worker, 0);
}

static void count(int *job) { *job += 1; }

int main(void) {
  static struct queue queue = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, 0, 0, 0, count};
  queue.job = calloc(1, sizeof(int));
  pthread_create(&queue.worker, 0, work, &queue);
  queue_close(&queue);
}
