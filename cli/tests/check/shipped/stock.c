// Three functions bring a count to two under its mutex. A test fills in further ones, and two calls that each take one away.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

#if defined POINTED
struct stock { long count, calls; pthread_mutex_t *mutex; };
#define LOCK pthread_mutex_lock(s->mutex)
#define UNLOCK pthread_mutex_unlock(s->mutex)
#elif defined READERS
struct stock { long count, calls; pthread_rwlock_t lock; };
#define LOCK pthread_rwlock_wrlock(&s->lock)
#define UNLOCK pthread_rwlock_unlock(&s->lock)
#else
struct stock { long count, calls; pthread_mutex_t mutex; };
#define LOCK pthread_mutex_lock(&s->mutex)
#define UNLOCK pthread_mutex_unlock(&s->mutex)
#endif
void add_one(struct stock *s) { LOCK, s->count += 1, UNLOCK; }
void add_two(struct stock *s) { LOCK, s->count += 2, UNLOCK; }
void drop_one(struct stock *s) { LOCK, s->count -= 1, UNLOCK; }
MORE;

static void *work(void *s) { add_one(s), add_two(s), drop_one(s); ONE; return 0; }
static void *more_work(void *s) { OTHER; return 0; }

int main(int count, char **words) {
    struct stock *s = calloc(1, sizeof *s);
    pthread_t thread, other;
#ifdef POINTED
    s->mutex = calloc(1, sizeof *s->mutex);
#endif
    pthread_create(&thread, 0, work, s);
    if (count == 1)
        pthread_join(thread, 0);
    pthread_create(&other, 0, more_work, s);
    pthread_join(other, 0);
    if (count > 1)
        pthread_join(thread, 0);
    assert(s->count == 0);
}
