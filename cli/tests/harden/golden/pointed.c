// `take_one` and `take_two` forget a mutex that lies behind a pointer.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
struct stock { long count; pthread_mutex_t *mutex; };
static void add_one(struct stock *s) { pthread_mutex_lock(s->mutex); s->count += 1; pthread_mutex_unlock(s->mutex); }
static void add_two(struct stock *s) { pthread_mutex_lock(s->mutex); s->count += 2; pthread_mutex_unlock(s->mutex); }
void take_one(struct stock *s) { s->count -= 1; }
void take_two(struct stock *s) { s->count -= 2; }
static void *work(void *s) { add_one(s), add_two(s), take_two(s); return 0; }
int main(int count, char **words) {
    struct stock *s = calloc(1, sizeof *s);
    pthread_t other;
    s->mutex = calloc(1, sizeof *s->mutex);
    pthread_create(&other, 0, work, s);
    if (count == 1) take_one(s);
    pthread_join(other, 0);
    if (count > 1) take_one(s);
    assert(s->count == 0);
}
