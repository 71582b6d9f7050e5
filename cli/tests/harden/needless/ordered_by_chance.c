// `finish` updates a job without its mutex. Only an unrelated mutex orders that after the other thread's update, as it may by chance.
#include <pthread.h>
#include <unistd.h>

static struct job { pthread_mutex_t mutex; long size, sum; } job = {PTHREAD_MUTEX_INITIALIZER};
static pthread_mutex_t log_mutex = PTHREAD_MUTEX_INITIALIZER;
static long lines;

static long log_lines(long more) {
  pthread_mutex_lock(&log_mutex);
  long all = lines += more;
  pthread_mutex_unlock(&log_mutex);
  return all;
}

static void extend(struct job *job) {
  pthread_mutex_lock(&job->mutex);
  job->size++, job->sum += 2;
  pthread_mutex_unlock(&job->mutex);
}

static void finish(struct job *job) { job->sum += job->size, job->size--; }

static void *work(void *job) {
  while (!log_lines(0)) usleep(100);
  return finish(job), job;
}

int main(void) {
  pthread_t worker;
  pthread_create(&worker, 0, work, &job);
  extend(&job), log_lines(1), pthread_join(worker, 0);
  return job.sum != 3;
}
