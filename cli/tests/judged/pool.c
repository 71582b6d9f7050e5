// A worker reads the next job, and removes it only after it has let go of the mutex for its work.
#include <assert.h>
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int next;
static struct job { _Atomic int rounds; } jobs[2];

static void work(struct job *job) {
  for (int round = 0; round < 2; round++)
    job->rounds++;
}

static void *serve(void *unused) {
  pthread_mutex_lock(&mutex);
  struct job *job = &jobs[next];
  pthread_mutex_unlock(&mutex);
  work(job);
  pthread_mutex_lock(&mutex);
  next++;
  pthread_mutex_unlock(&mutex);
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, serve, NULL);
  serve(NULL);
  pthread_join(thread, NULL);
  assert(jobs[1].rounds == 2);
}
