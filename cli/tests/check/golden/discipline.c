/* `take` forgets its mutex, `refill` splits its section, and `retitle` forgets a reader-writer lock. Without an argument there is one worker. */
#include <assert.h>
#include <pthread.h>
struct stock { pthread_mutex_t mutex; long items; } stock = {PTHREAD_MUTEX_INITIALIZER};
struct tank { pthread_mutex_t mutex; long level; } tank = {PTHREAD_MUTEX_INITIALIZER};
struct label { pthread_rwlock_t lock; long version; } label = {PTHREAD_RWLOCK_INITIALIZER};
void put(struct stock *s) { pthread_mutex_lock(&s->mutex); s->items++; pthread_mutex_unlock(&s->mutex); }
void take(struct stock *s) { s->items--; }
void refill(struct tank *t) {
  pthread_mutex_lock(&t->mutex); long level = t->level; pthread_mutex_unlock(&t->mutex);
  pthread_mutex_lock(&t->mutex); t->level = level + 1; pthread_mutex_unlock(&t->mutex);
}
void touch(struct label *l) { pthread_rwlock_wrlock(&l->lock); l->version++; pthread_rwlock_unlock(&l->lock); }
void retitle(struct label *l) { l->version++; }
static void *work(void *part) {
  if (!part || *(char *)part == 's') put(&stock), take(&stock);
  if (!part || *(char *)part == 't') refill(&tank);
  if (!part || *(char *)part == 'l') touch(&label), retitle(&label);
  return 0;
}
int main(int argc, char **argv) {
  pthread_t threads[2];
  for (int i = 0; i < argc; i++) pthread_create(&threads[i], 0, work, argv[1]);
  for (int i = 0; i < argc; i++) pthread_join(threads[i], 0);
  assert(stock.items == 0 && tank.level % argc == 0 && label.version % (2 * argc) == 0);
}
