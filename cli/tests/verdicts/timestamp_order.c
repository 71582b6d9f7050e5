// A time stamp is taken before the lock, so the log can be out of order.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>
/* Private work, which only widens the window in plain runs. */
static long work;
static void spin(long times) { for (volatile long i = 0; i < times * work; i++) continue; }
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long last;
static void append(long delay) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    long now = t.tv_sec * 1000000000L + t.tv_nsec;
    spin(delay);
    pthread_mutex_lock(&mutex);
    assert(now >= last);
    last = now;
    pthread_mutex_unlock(&mutex);
}
static void *first(void *p) { append(4); return p; }
static void *second(void *p) { spin(1); append(0); return p; }
int main(int argc, char **argv) {
    work = argc > 1 ? atol(argv[1]) : 0;
    pthread_t a, b;
    pthread_create(&a, 0, first, 0);
    pthread_create(&b, 0, second, 0);
    pthread_join(a, 0);
    pthread_join(b, 0);
}
