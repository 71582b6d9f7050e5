// Pattern: a snapshot. A thread copies the counters, mutex and all, while it holds that; the copy is private, and its mutex is never used.
// The program is correct and has no data race. Right result: after hardening nobody waits for the mutex in a copy.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>

struct counters { pthread_mutex_t mutex; long hits, misses; };
static struct counters live = {PTHREAD_MUTEX_INITIALIZER};

__attribute__((noinline)) void count(struct counters *c, int is_hit) {
    pthread_mutex_lock(&c->mutex);
    if (is_hit) c->hits++;
    else c->misses++;
    pthread_mutex_unlock(&c->mutex);
}

__attribute__((noinline)) void snapshot(struct counters *c, struct counters *copy) {
    pthread_mutex_lock(&c->mutex);
    *copy = *c;
    pthread_mutex_unlock(&c->mutex);
}

__attribute__((noinline)) long hit_percent(const struct counters *copy) {
    long all = copy->hits + copy->misses;
    return all ? 100 * copy->hits / all : 0;
}

static void *request(void *copy) { return count(&live, 1), count(&live, 0), snapshot(&live, copy), NULL; }

int main(int argc, char **argv) {
    for (int i = 0; i < (argc > 1 ? 20 : 2); i++) {
        struct counters copy;
        pthread_t thread;
        pthread_create(&thread, NULL, request, &copy);
        pthread_join(thread, NULL);
        assert(hit_percent(&copy) == 50);
    }
}
