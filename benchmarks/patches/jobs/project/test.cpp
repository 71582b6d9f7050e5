#include <assert.h>
#include <pthread.h>

#include "jobs.h"

static Jobs *jobs;

static void *work(void *unused) {
  if (jobs->pop() == 7)
    jobs->finish();
  return unused;
}

int main(void) {
  pthread_t thread;
  jobs = new Jobs;
  jobs->push(7);
  pthread_create(&thread, NULL, work, NULL);
  work(NULL);
  pthread_join(thread, NULL);
  assert(jobs->empty());
  delete jobs;
  return 0;
}
