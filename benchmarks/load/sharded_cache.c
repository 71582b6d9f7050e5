// A sharded cache of reference-counted entries, whose hit counter lacks a lock. `sharded_cache N` does N look-ups in each of two threads.
// Right: profiled with a test-sized N and run with a large one, no hit is lost, and the cost is that of an atomic counter (-DFIXED).
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#define SHARDS 64
#define SLOTS 256

struct entry {
    unsigned key, value, references;
};

static struct shard {
    pthread_mutex_t mutex;
    struct entry *slots[SLOTS];
    char padding[64];
} shards[SHARDS];

#ifdef FIXED
static _Atomic long hits;
#else
static long hits;
#endif
static long lookups;
static unsigned keys;

static unsigned compute(unsigned x) {
    for (int i = 0; i < 100; i++)
        x = (x ^ x >> 15) * 2654435761u + 1;
    return x;
}

static struct entry *acquire(unsigned key, long *found) {
    struct shard *shard = &shards[key % SHARDS];
    pthread_mutex_lock(&shard->mutex);
    struct entry **slot = &shard->slots[key / SHARDS % SLOTS];
    int hit = *slot != NULL;
    if (!hit) {
        *slot = malloc(sizeof **slot);
        **slot = (struct entry){key, compute(key), 0};
    }
    struct entry *entry = *slot;
    entry->references++;
    pthread_mutex_unlock(&shard->mutex);
    if (hit) {
        hits++;
        ++*found;
    }
    return entry;
}

static void release(struct entry *entry) {
    struct shard *shard = &shards[entry->key % SHARDS];
    pthread_mutex_lock(&shard->mutex);
    entry->references--;
    pthread_mutex_unlock(&shard->mutex);
}

static void *client(void *seed) {
    unsigned state = (unsigned long)seed;
    long found = 0;
    for (long i = 0; i < lookups; i++) {
        state = state * 1664525 + 1013904223;
        struct entry *entry = acquire((state >> 8) % keys, &found);
        assert(entry->value == compute(entry->key));
        release(entry);
    }
    return (void *)found;
}

int main(int argc, char **argv) {
    pthread_t threads[2];
    long found = 0;
    lookups = atol(argv[1]);
    keys = lookups < SHARDS * SLOTS ? lookups / 4 + 1 : SHARDS * SLOTS;
    for (long i = 0; i < 2; i++)
        pthread_create(&threads[i], NULL, client, (void *)(i + 1));
    for (int i = 0; i < 2; i++) {
        void *own;
        pthread_join(threads[i], &own);
        found += (long)own;
    }
    if (hits != found)
        printf("%ld hits lost\n", found - hits);
    return hits != found;
}
