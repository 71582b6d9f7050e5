#include <assert.h>
#include <pthread.h>

#include "sessions.h"

static struct sessions *all;
static int id;

static void *work(void *unused) {
  sessions_account(all, id, 512);
  return unused;
}

int main(void) {
  pthread_t thread;
  all = sessions_create();
  id = sessions_begin(all);
  pthread_create(&thread, NULL, work, NULL);
  sessions_end(all, id);
  pthread_join(thread, NULL);
  assert(sessions_end(all, id) == -1);
  sessions_destroy(all);
  return 0;
}
