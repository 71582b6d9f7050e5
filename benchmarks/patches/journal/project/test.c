#include <assert.h>
#include <pthread.h>

#include "journal.h"

static struct journal j;

static void *work(void *unused) {
  journal_append(&j, 20);
  return unused;
}

int main(void) {
  pthread_t thread;
  journal_init(&j);
  pthread_create(&thread, NULL, work, NULL);
  journal_flush(&j);
  pthread_join(thread, NULL);
  assert(journal_size(&j) == 20);
  return 0;
}
