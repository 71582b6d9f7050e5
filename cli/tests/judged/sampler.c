// A sampler closes its history before it joins the thread that fills it. The test waits for a first sample.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_t thread;
static _Atomic int quits, samples, is_bad;
static int is_open = 1;

static void record(void) {
  samples++;
  if (!is_open) FAIL;
}

static void *sample(void *unused) {
  while (!quits) {
    record();
    usleep(PERIOD);
  }
  return unused;
}

static void stop(void) {
  quits = 1;
  is_open = 0;
  pthread_join(thread, NULL);
}

int main(void) {
  pthread_create(&thread, NULL, sample, NULL);
  while (!samples) usleep(50);
  stop();
  assert(!is_bad);
}
