#include <assert.h>
#include <pthread.h>

#include "channel.h"

static channel *c;

static void *work(void *unused) {
  assert(channel_receive(c) == 7);
  assert(channel_receive(c) == -1);
  return unused;
}

int main(void) {
  pthread_t thread;
  c = channel_new();
  pthread_create(&thread, NULL, work, NULL);
  channel_send(c, 7);
  channel_close(c);
  pthread_join(thread, NULL);
  channel_free(c);
  return 0;
}
