// cache_add and cache_is_empty lack the mutex. The test calls only the former.
#include "cache.h"

_Alignas(64) int caches;

static int next(int count) { return count + 1; }

void cache_init(struct cache *cache, void (*changed)(struct cache *)) {
  cache->count = cache->logged = cache->hits = 0;
  cache->changed = changed;
  caches++;
  pthread_mutex_init(&cache->mutex, NULL);
  pthread_mutex_init(&cache->log_mutex, NULL);
}

void cache_add(struct cache *cache) {
  cache->count = next(cache->count);
  if (cache->changed)
    cache->changed(cache);
}

int cache_count(struct cache *cache) {
  int count;
  pthread_mutex_lock(&cache->mutex);
  count = cache->count;
  pthread_mutex_unlock(&cache->mutex);
  return count;
}

int cache_is_empty(struct cache *cache) {
  return cache->count == 0;
}

void cache_log(struct cache *cache) {
  pthread_mutex_lock(&cache->log_mutex);
  cache->logged++;
  pthread_mutex_unlock(&cache->log_mutex);
}

void cache_flush(struct cache *cache) {
  pthread_mutex_lock(&cache->log_mutex);
  cache->logged = cache_count(cache);
#ifdef PREDICT
  cache->logged = next(cache->logged);
#endif
  pthread_mutex_unlock(&cache->log_mutex);
}

// Short functions that call each other.
static int is_odd(int count);
static int is_even(int count) { return count == 0 || is_odd(count - 1); }
static int is_odd(int count) { return count != 0 && is_even(count - 1); }
int cache_has_pairs(struct cache *cache) { return is_even(cache_count(cache)); }
