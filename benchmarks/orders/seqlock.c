// A sequence lock with two writers. The reader must see both halves of one pair, and no write may be lost.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int sequence, low, high;

static void *increment(void *unused) {
    int even;
    do even = atomic_load_explicit(&sequence, memory_order_relaxed) & ~1;
    while (!atomic_compare_exchange_strong_explicit(&sequence, &even, even + 1, memory_order_acquire, memory_order_relaxed));
    atomic_thread_fence(memory_order_release);
    int next = atomic_load_explicit(&low, memory_order_relaxed) + 1;
    atomic_store_explicit(&low, next, memory_order_relaxed);
    atomic_store_explicit(&high, next, memory_order_relaxed);
    atomic_store_explicit(&sequence, even + 2, memory_order_release);
    return unused;
}

static void try_read(void) {
    int before = atomic_load_explicit(&sequence, memory_order_acquire);
    int one = atomic_load_explicit(&low, memory_order_relaxed);
    int other = atomic_load_explicit(&high, memory_order_relaxed);
    atomic_thread_fence(memory_order_acquire);
    if (before % 2 == 0 && before == atomic_load_explicit(&sequence, memory_order_relaxed)) assert(one == other);
}

int main(void) {
    pthread_t writers[2];
    for (int n = 0; n < 2; n++) pthread_create(&writers[n], 0, increment, 0);
    try_read();
    for (int n = 0; n < 2; n++) pthread_join(writers[n], 0);
    assert(low == 2 && high == 2);
}
