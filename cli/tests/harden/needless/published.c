// Pattern: an append-only table. Writers serialize by a mutex; readers take none, and read only below a count that they load with acquire.
// The program is correct and has no data race. Right result: hardening leaves the readers free of the mutex.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

struct table { pthread_mutex_t mutex; atomic_int count; int keys[64], values[64]; };
static struct table table = {PTHREAD_MUTEX_INITIALIZER};
static long rounds = 2;

__attribute__((noinline)) void add(struct table *t, int key, int value) {
    pthread_mutex_lock(&t->mutex);
    int n = atomic_load_explicit(&t->count, memory_order_relaxed);
    t->keys[n] = key;
    t->values[n] = value;
    atomic_store_explicit(&t->count, n + 1, memory_order_release);
    pthread_mutex_unlock(&t->mutex);
}

__attribute__((noinline)) int find(struct table *t, int key) {
    int n = atomic_load_explicit(&t->count, memory_order_acquire);
    for (int i = 0; i < n; i++)
        if (t->keys[i] == key) return t->values[i];
    return -1;
}

static void *client(void *argument) {
    int key = (int)(long)argument;
    add(&table, key, key * 10);
    for (long i = 0; i < rounds; i++) assert(find(&table, key) == key * 10);
    return NULL;
}

int main(int argc, char **argv) {
    if (argc > 1) rounds = 8000000;
    add(&table, 9, 90);
    pthread_t a, b;
    pthread_create(&a, NULL, client, (void *)1);
    pthread_create(&b, NULL, client, (void *)2);
    pthread_join(a, NULL);
    pthread_join(b, NULL);
}
