#include <assert.h>
#include <pthread.h>

#include "histogram.h"

static Histogram *h;

static void *work(void *unused) {
  h->record(10);
  return unused;
}

int main(void) {
  pthread_t thread;
  h = new Histogram;
  pthread_create(&thread, NULL, work, NULL);
  h->record(30);
  pthread_join(thread, NULL);
  assert(h->mean() == 20);
  delete h;
  return 0;
}
