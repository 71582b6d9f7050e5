/* One variable for each key of 74368fe/atomfix.toml. */
#include <pthread.h>
#include <unistd.h>
struct cache { int size; } *cache = &(struct cache){0};
int hits, misses, low, high;
void hit(void) { int old = hits; getppid(); hits = old + 1; }
void miss(void) { misses++; }
void grow(void) { cache->size++; }
void *work(void *late) {
  if (late) usleep(9000);
  hit(); usleep(1); miss(); usleep(1); grow(); usleep(1);
  low = 1; high = 2;
  return 0;
}
int main(void) { pthread_t t; pthread_create(&t, 0, work, &t); work(0); pthread_join(t, 0); }
