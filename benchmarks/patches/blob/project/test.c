#include <assert.h>
#include <pthread.h>

#include "blob.h"

static blob *b;

static void *work(void *unused) {
  blob_append(b, 1);
  blob_unref(b);
  return unused;
}

int main(void) {
  pthread_t thread;
  b = blob_new();
  blob_ref(b);
  pthread_create(&thread, NULL, work, NULL);
  blob_ref(b);
  blob_unref(b);
  pthread_join(thread, NULL);
  assert(blob_unref(b) == 0);
  return 0;
}
