#include <assert.h>
#include <pthread.h>

#include "quota.h"

static struct quota q;

static void *work(void *unused) {
  quota_charge(&q, 60);
  return unused;
}

int main(void) {
  pthread_t thread;
  quota_init(&q, 100);
  pthread_create(&thread, NULL, work, NULL);
  quota_charge(&q, 60);
  pthread_join(thread, NULL);
  assert(quota_left(&q) == 40);
  return 0;
}
