// `reset` forgets the mutex of the tally.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
struct tally { long open, closed; pthread_mutex_t lock; };
static void add(struct tally *t) { pthread_mutex_lock(&t->lock); t->open++; pthread_mutex_unlock(&t->lock); }
static void reset(struct tally *t) { long n = t->open; t->closed += n; t->open = 0; }
static void *adds(void *t) { add(t); return 0; }
int main(void) {
    struct tally *t = calloc(1, sizeof *t);
    pthread_t other;
    pthread_create(&other, 0, adds, t);
    reset(t);
    pthread_join(other, 0);
    assert(t->open + t->closed == 1);
}
