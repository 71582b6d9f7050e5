// Programs whose ruling depends on the machine. The last argument names one, and another adds a heartbeat.
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static _Atomic int done, stop, count, never, beats;
static const char *name;
static sem_t quit;
#define IS(own) (!strcmp(name, own))

static int await(int seconds) {
  struct timespec until;
  clock_gettime(CLOCK_REALTIME, &until);
  until.tv_sec += seconds;
  return pthread_cond_timedwait(&changed, &mutex, &until);
}

static void handle(int number) { stop = number; }
static void *beat(void *counts) { while (!stop) if (usleep(500000), counts) beats++; return 0; }
static void *work(void *unused) {
  if (IS("signal")) while (sem_wait(&quit)) {}
  if (IS("watchdog")) sleep(3600), abort();
  if (IS("patient-racy")) count = count + 1;
  if (IS("stress")) while (!stop) count++;
  pthread_mutex_lock(&mutex);
  done = 1;
  pthread_cond_signal(&changed);
  pthread_mutex_unlock(&mutex);
  return unused;
}

int main(int argc, char **argv) {
  pthread_t worker, heart;
  name = argv[argc - 1];
  if (argc > 2) pthread_create(&heart, 0, beat, IS("patient") ? argv : 0);
  if (IS("signal")) sem_init(&quit, 0, 0), signal(SIGHUP, handle);
  pthread_create(&worker, 0, work, 0);
  if (IS("watchdog")) return 0;
  if (IS("signal")) {
    kill(getpid(), SIGHUP);
    assert(stop);
    sem_post(&quit);
  } else if (IS("patient") || IS("patient-racy")) {
    count = count + 1;
    pthread_mutex_lock(&mutex);
    while (!done && !await(3600)) {}
    assert(done && count == 1 + IS("patient-racy"));
    pthread_mutex_unlock(&mutex);
  } else if (IS("naps") || IS("sleeps")) {
    usleep(IS("naps") ? 2000 : 200000);
    assert(done);
  } else if (IS("stress")) {
    sleep(60);
    int seen = count;
    assert(seen == count);
    stop = 1;
  } else if (!done) {
    pthread_mutex_lock(&mutex);
    if (IS("tests-early") || (IS("tests-again") && !done)) await(60);
    // It misses the signal too, but would only have waited again.
    if (IS("unrelated")) while (!never && !await(60)) {}
    pthread_mutex_unlock(&mutex);
  }
  pthread_join(worker, 0);
}
