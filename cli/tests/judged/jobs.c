// A worker lets go of the pool's recursive mutex to run a job, and removes the job only afterwards.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

struct job {
  void (*run)(struct job *);
  _Atomic int runs;
};

struct pool {
  pthread_mutex_t mutex;
  struct job jobs[2];
  int next;
  void *scratch;
};

void pool_init(struct pool *pool, void (*run)(struct job *)) {
  pthread_mutexattr_t kind;
  pthread_mutexattr_init(&kind);
  pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE);
  pthread_mutex_init(&pool->mutex, &kind);
  pool->jobs[0].run = pool->jobs[1].run = run;
}

// Leaves the mutex locked if there is no memory.
int pool_reserve(struct pool *pool) {
  pthread_mutex_lock(&pool->mutex);
  if (!pool->scratch && !(pool->scratch = malloc(64))) return -1;
  pthread_mutex_unlock(&pool->mutex);
  return 0;
}

void pool_step(struct pool *pool) {
  if (RESERVES) pool_reserve(pool);
  pthread_mutex_lock(&pool->mutex);
  struct job *job = &pool->jobs[pool->next];
  pthread_mutex_unlock(&pool->mutex);
  job->run(job);
  pthread_mutex_lock(&pool->mutex);
  pool->next++;
  pthread_mutex_unlock(&pool->mutex);
}

static struct pool pool;
static void count(struct job *job) { job->runs++; }

static void *serve(void *unused) {
  pool_step(&pool);
  return (void *)(long)pool.jobs[0].runs;
}

int main(void) {
  pthread_t thread;
  pool_init(&pool, count);
  pthread_create(&thread, NULL, serve, NULL);
  serve(NULL);
  pthread_join(thread, NULL);
  assert(pool.jobs[1].runs == 1);
}
