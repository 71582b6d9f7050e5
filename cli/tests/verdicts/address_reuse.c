// A pointer is compared across two critical sections, and malloc hands out its address again (ABA).
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
/* Private work, which only widens the window in plain runs. */
static long work;
static void spin(long times) { for (volatile long i = 0; i < times * work; i++) continue; }
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int *config;
static void *first(void *p) {
    pthread_mutex_lock(&mutex);
    int *seen = config, value = *config;
    pthread_mutex_unlock(&mutex);
    spin(4);
    pthread_mutex_lock(&mutex);
    if (seen == config) /* "unchanged" */
        assert(value == *config);
    pthread_mutex_unlock(&mutex);
    return p;
}
static void *second(void *p) {
    void *volatile warm = malloc(100);
    free(warm);
    spin(1);
    pthread_mutex_lock(&mutex);
    free(config);
    config = malloc(sizeof *config);
    *config = 2;
    pthread_mutex_unlock(&mutex);
    return p;
}
int main(int argc, char **argv) {
    config = malloc(sizeof *config);
    *config = 1;
    work = argc > 1 ? atol(argv[1]) : 0;
    pthread_t a, b;
    pthread_create(&a, 0, first, 0);
    pthread_create(&b, 0, second, 0);
    pthread_join(a, 0);
    pthread_join(b, 0);
}
