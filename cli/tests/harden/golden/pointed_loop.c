// `take_two` forgets a mutex that lies behind a pointer, and its loop must be atomic as a whole.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
struct stock { long count; pthread_mutex_t *mutex; };
static long look(struct stock *s) { pthread_mutex_lock(s->mutex); long n = s->count; pthread_mutex_unlock(s->mutex); return n; }
static void add_two(struct stock *s) { pthread_mutex_lock(s->mutex); s->count += 2; pthread_mutex_unlock(s->mutex); }
void take_two(struct stock *s) { for (int i = 0; i < 2; i++) s->count--; }
static void *work(void *s) { add_two(s); assert(look(s) % 2 == 0); return 0; }
int main(void) {
    struct stock *s = calloc(1, sizeof *s);
    pthread_t other;
    s->mutex = calloc(1, sizeof *s->mutex);
    pthread_create(&other, 0, work, s);
    take_two(s);
    pthread_join(other, 0);
}
