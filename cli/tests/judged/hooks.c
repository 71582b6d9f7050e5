// The mutex is taken through a table of functions, but not in tally_add.
#include <assert.h>
#include <pthread.h>
struct locking {
    int (*lock)(pthread_mutex_t *), (*unlock)(pthread_mutex_t *);
};
extern struct locking tally_locking; /* an embedder may replace these */
struct tally {
    pthread_mutex_t mutex;
    int sum;
};
int tally_add(struct tally *tally, int amount);
int tally_sum(struct tally *tally);

static int take(pthread_mutex_t *mutex) { return pthread_mutex_lock(mutex); }
static int give(pthread_mutex_t *mutex) { return pthread_mutex_unlock(mutex); }
struct locking tally_locking = {take, give};

int tally_add(struct tally *tally, int amount) {
    int sum = tally->sum + amount;
    if (sum > 1000)
        return -1;
    tally->sum = sum;
    return 0;
}

int tally_sum(struct tally *tally) {
    tally_locking.lock(&tally->mutex);
    int sum = tally->sum;
    tally_locking.unlock(&tally->mutex);
    return sum;
}

static struct tally tally = {PTHREAD_MUTEX_INITIALIZER};

static void *add_one(void *unused) {
    tally_add(&tally, 1);
    return unused;
}

int main(void) {
    pthread_t thread;
    pthread_create(&thread, 0, add_one, 0);
    add_one(0);
    pthread_join(thread, 0);
    assert(tally_sum(&tally) == 2);
    return 0;
}
