#include <pthread.h>

struct cache {
  pthread_mutex_t mutex, log_mutex;
  int count, logged;
  void (*changed)(struct cache *);
  _Alignas(64) int hits;
};

void cache_init(struct cache *cache, void (*changed)(struct cache *));
void cache_add(struct cache *cache);
int cache_count(struct cache *cache);
int cache_is_empty(struct cache *cache);
void cache_log(struct cache *cache);
void cache_flush(struct cache *cache);
