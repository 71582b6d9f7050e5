// An object frees its state before it joins its thread. With an argument, it is stopped only when that thread has taken three samples.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

struct gauge {
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    atomic_int stop;
    long *history;
    atomic_long samples;
};

static void *sample(void *argument)
{
    struct gauge *gauge = argument;
    while (!atomic_load(&gauge->stop)) {
        struct timespec soon;
        clock_gettime(CLOCK_REALTIME, &soon);
        soon.tv_nsec += 2000000;
        soon.tv_sec += soon.tv_nsec / 1000000000;
        soon.tv_nsec %= 1000000000;
        pthread_mutex_lock(&gauge->mutex);
        pthread_cond_timedwait(&gauge->wake, &gauge->mutex, &soon);
        if (!atomic_load(&gauge->stop))
            gauge->history[gauge->samples++ % 4] = 1;
        pthread_mutex_unlock(&gauge->mutex);
    }
    return NULL;
}

static void gauge_start(struct gauge *gauge)
{
    pthread_mutex_init(&gauge->mutex, NULL);
    pthread_cond_init(&gauge->wake, NULL);
    gauge->history = calloc(4, sizeof(long));
    pthread_create(&gauge->thread, NULL, sample, gauge);
}

static void gauge_stop(struct gauge *gauge)
{
    atomic_store(&gauge->stop, 1);
    pthread_cond_signal(&gauge->wake);
    free(gauge->history);
    pthread_cond_destroy(&gauge->wake);
    pthread_mutex_destroy(&gauge->mutex);
    pthread_join(gauge->thread, NULL);
}

int main(int argc, char **argv)
{
    static struct gauge gauge;
    gauge_start(&gauge);
    while (argc > 1 && gauge.samples < 3)
        ;
    gauge_stop(&gauge);
    return 0;
}
