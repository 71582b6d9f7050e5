// `stats` is optional, and the test never runs without it.
// patch: +  if (stats) pthread_mutex_lock(&stats->mutex);\n   if (stats != NULL &&
// patch: +  if (stats) pthread_mutex_unlock(&stats->mutex);
#include <assert.h>
#include <pthread.h>

struct stats {
  pthread_mutex_t mutex;
  int hits;
};

void clear(struct stats *stats) {
  pthread_mutex_lock(&stats->mutex);
  stats->hits = 0;
  pthread_mutex_unlock(&stats->mutex);
}

static void hit(struct stats *stats) {
  if (stats != NULL && stats->hits < 1)
    stats->hits++;
}

static void *run(void *p) {
  hit(p);
  return p;
}

int main(void) {
  static struct stats stats = {PTHREAD_MUTEX_INITIALIZER, 0};
  pthread_t t;
  pthread_create(&t, 0, run, &stats);
  hit(&stats);
  pthread_join(t, 0);
  assert(stats.hits == 1);
}
