#include <pthread.h>

struct key {
  struct number cache;
  int uses;
  pthread_mutex_t mutex;
};

static inline void count_use(struct key *key) {
  pthread_mutex_lock(&key->mutex);
  key->uses++;
  pthread_mutex_unlock(&key->mutex);
}

static inline void refresh(struct key *key) {
  twice(&key->cache);
}
