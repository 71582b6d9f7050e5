// A relaxed store is published in a way that the memory model cannot follow. The argument chooses which.
#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>

void library_post(void);
int library_poll(void);

static atomic_int data;
static union { long whole; int half; } word;
static int way;

static void *post(void *unused) {
    int one = 1;
    atomic_store_explicit(&data, 1, memory_order_relaxed);
    if (way == 'm') __atomic_store_n(&word.whole, 1, __ATOMIC_RELEASE);
    if (way == 'a') __asm__ volatile("xchg %0, %1" : "+r"(one), "+m"(word.half) : : "memory");
    if (way == 'l') library_post();
    return unused;
}

int main(int count, char **arguments) {
    pthread_t other;
    way = arguments[count - 1][0];
    pthread_create(&other, 0, post, 0);
    atomic_load_explicit(&data, memory_order_relaxed);
    if (way == 'l' ? library_poll() : __atomic_load_n(&word.half, __ATOMIC_ACQUIRE)) assert(atomic_load_explicit(&data, memory_order_relaxed));
    pthread_join(other, 0);
}
