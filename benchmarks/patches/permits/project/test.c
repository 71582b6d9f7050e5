#include <assert.h>
#include <pthread.h>

#include "permits.h"

static struct permits p;

static void *work(void *unused) {
  for (int i = 0; i < 2; i++) {
    permits_acquire(&p);
    assert(permits_available(&p) == 0);
    permits_release(&p);
  }
  return unused;
}

int main(void) {
  pthread_t thread;
  permits_init(&p, 1);
  pthread_create(&thread, NULL, work, NULL);
  work(NULL);
  pthread_join(thread, NULL);
  return 0;
}
