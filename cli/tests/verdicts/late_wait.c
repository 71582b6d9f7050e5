// An exit handler tells a thread to stop, and gives it a second for that. The first argument chooses how it waits.
#define _GNU_SOURCE
#include <assert.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#define IS(text) !strcmp(name, text)
static const char *name;
static pthread_t thread;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static sem_t stop, stopped;
static _Atomic int done;
static void *work(void *unused) {
  sem_wait(&stop);
  pthread_mutex_lock(&mutex), done = 1, pthread_cond_signal(&changed), pthread_mutex_unlock(&mutex);
  sem_post(&stopped);
  return unused;
}
static void shut_down(void) {
  struct timespec limit = {time(0) + 2};
  sem_post(&stop);
  if (IS("sleep")) sleep(1);
  if (IS("poll")) poll(0, 0, 1000);
  if (IS("semaphore")) sem_timedwait(&stopped, &limit);
  if (IS("join")) pthread_timedjoin_np(thread, 0, &limit);
  if (IS("clock")) while (!done && time(0) < limit.tv_sec) {}
  pthread_mutex_lock(&mutex);
  if (IS("condition")) while (!done && !pthread_cond_timedwait(&changed, &mutex, &limit)) {}
  assert(done);
}
int main(int argc, char **argv) {
  name = argv[1];
  sem_init(&stop, 0, 0), sem_init(&stopped, 0, 0);
  atexit(shut_down);
  return pthread_create(&thread, 0, work, 0);
}
