// One thread adds up a list, without the mutex under which another one replaces it. It crashes in most runs.
#include <pthread.h>
#include <stdlib.h>
#include <time.h>

struct peer { struct peer *next; long bytes; };
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct peer *peers;

static long total(void) {
  long sum = 0;
  for (struct peer *peer = peers; peer; peer = peer->next)
    sum += peer->bytes;
  return sum;
}

static void reconnect(void) {
  pthread_mutex_lock(&mutex);
  for (struct peer *old; (old = peers); free(old))
    peers = old->next;
  for (int i = 0; i < 1000; i++) {
    struct peer *fresh = calloc(1, sizeof *fresh);
    fresh->next = peers;
    peers = fresh;
  }
  pthread_mutex_unlock(&mutex);
}

static void *churn(void *unused) {
  while (clock() < CLOCKS_PER_SEC / 2) reconnect();
  return unused;
}

int main(void) {
  pthread_t thread;
  long sum = 0;
  pthread_create(&thread, NULL, churn, NULL);
  while (clock() < CLOCKS_PER_SEC / 2) sum += total();
  pthread_join(thread, NULL);
  return sum != 0;
}
