// A ticket lock around a plain counter.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int next, serving;
static int counter;

static void lock(void) {
    int ticket = atomic_fetch_add_explicit(&next, 1, memory_order_relaxed);
    while (atomic_load_explicit(&serving, memory_order_acquire) != ticket) {}
}

static int try_lock(void) {
    int ticket = atomic_load_explicit(&serving, memory_order_acquire);
    return atomic_compare_exchange_strong_explicit(&next, &ticket, ticket + 1, memory_order_relaxed, memory_order_relaxed);
}

static void count_and_unlock(void) {
    counter++;
    int ticket = atomic_load_explicit(&serving, memory_order_relaxed);
    atomic_store_explicit(&serving, ticket + 1, memory_order_release);
}

static void *count(void *unused) {
    lock();
    count_and_unlock();
    return unused;
}

int main(void) {
    pthread_t others[2];
    for (int n = 0; n < 2; n++) pthread_create(&others[n], 0, count, 0);
    int has_lock = try_lock();
    if (has_lock) count_and_unlock();
    for (int n = 0; n < 2; n++) pthread_join(others[n], 0);
    assert(counter == 2 + has_lock);
}
