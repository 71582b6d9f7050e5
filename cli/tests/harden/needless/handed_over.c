// A job is updated under its mutex, and then belongs to the worker that a semaphore hands it to.
#include <pthread.h>
#include <semaphore.h>

static struct job { pthread_mutex_t mutex; long size, sum; } job = {PTHREAD_MUTEX_INITIALIZER};
static sem_t ready;

static void extend(struct job *job) {
  pthread_mutex_lock(&job->mutex);
  job->size++, job->sum += 2;
  pthread_mutex_unlock(&job->mutex);
}

static void finish(struct job *job) { job->sum += job->size, job->size--; }

static void *work(void *job) { return sem_wait(&ready), finish(job), job; }

int main(void) {
  pthread_t worker;
  sem_init(&ready, 0, 0), pthread_create(&worker, 0, work, &job);
  extend(&job), sem_post(&ready), pthread_join(worker, 0);
  return job.sum != 3;
}
