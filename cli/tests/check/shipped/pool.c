// `put` pushes a buffer just before it takes the pool's mutex, or with LATE just after it. The mutex lies behind a pointer, with WRAPPED
// in a record behind it, and with ARRAY in the pool, which is an element of an array. With NEVER, `put` does not use it at all,
// and is also called on a pool that has none.
// `app N` takes N buffers in each thread, and only then looks for lost ones.
#include <pthread.h>
#include <stdlib.h>

struct buffer { struct buffer *next; };
struct guard { long uses; pthread_mutex_t mutex; };
static void enter(struct guard *guard) { pthread_mutex_lock(&guard->mutex); }
static void leave(struct guard *guard) { pthread_mutex_unlock(&guard->mutex); }

static struct pool { struct buffer *spare; long made, returned; pthread_mutex_t *pointed, own; struct guard *guard; } pools[2];
#if defined ARRAY
#define HANDLE long which
#define POOL (&pools[which])
#define OWN (long)chosen
#define LOCK pthread_mutex_lock(&POOL->own)
#define UNLOCK pthread_mutex_unlock(&POOL->own)
#else
#define HANDLE struct pool *pool
#define POOL pool
#define OWN &pools[(long)chosen]
#if defined WRAPPED
#define LOCK enter(pool->guard)
#define UNLOCK leave(pool->guard)
#else
#define LOCK pthread_mutex_lock(pool->pointed)
#define UNLOCK pthread_mutex_unlock(pool->pointed)
#endif
#endif

static long rounds = 3;

static struct buffer *get(HANDLE) {
    LOCK;
    struct buffer *buffer = POOL->spare;
    if (buffer)
        POOL->spare = buffer->next;
    else
        buffer = calloc(1, sizeof *buffer), POOL->made++;
    UNLOCK;
    return buffer;
}

static void put(HANDLE, struct buffer *buffer) {
#if defined LATE
    LOCK, POOL->returned++, UNLOCK;
#endif
    buffer->next = POOL->spare;
    POOL->spare = buffer;
#if !defined LATE && !defined NEVER
    LOCK, POOL->returned++, UNLOCK;
#endif
}

static void *work(void *chosen) {
    for (long i = 0; i < rounds; i++)
        put(OWN, get(OWN));
    return 0;
}

int main(int count, char **words) {
    struct pool *pool = &pools[1];
    pthread_t threads[3];
    if (count > 1)
        rounds = atol(words[1]);
    pool->pointed = calloc(1, sizeof *pool->pointed);
    pool->guard = calloc(1, sizeof *pool->guard);
    for (int i = 0; i < 3; i++)
        pthread_create(&threads[i], 0, work, (void *)1);
    for (int i = 0; i < 3; i++)
        pthread_join(threads[i], 0);
#if defined NEVER
    pools[0].pointed = (pthread_mutex_t *)64;
    put(&pools[0], calloc(1, sizeof(struct buffer)));
#endif
    long found = 0;
    for (struct buffer *buffer = pool->spare; count > 1 && buffer && found <= pool->made; buffer = buffer->next)
        found++;
    return count > 1 && found != pool->made;
}
