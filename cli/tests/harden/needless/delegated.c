// Pattern: fork and join under a lock. The holder of the mutex lends its right to a worker, and waits until that is done.
// The program is correct and has no data race. Right result: after hardening the worker does not wait for the thread that it works for.
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>

struct series { pthread_mutex_t mutex; long size; unsigned *values; };
static struct series series = {PTHREAD_MUTEX_INITIALIZER};
static sem_t start, done;
static int quit;

__attribute__((noinline)) void push(struct series *s, unsigned value) {
    pthread_mutex_lock(&s->mutex);
    s->values[s->size++] = value;
    pthread_mutex_unlock(&s->mutex);
}

__attribute__((noinline)) unsigned last(struct series *s) {
    pthread_mutex_lock(&s->mutex);
    unsigned value = s->values[s->size - 1];
    pthread_mutex_unlock(&s->mutex);
    return value;
}

__attribute__((noinline)) static void scale_half(struct series *s, int half) {
    for (long i = half * s->size / 2; i < (half + 1) * s->size / 2; i++) s->values[i] *= 3;
}

static void *second_half(void *s) {
    for (;;) {
        sem_wait(&start);
        if (quit) return NULL;
        scale_half(s, 1);
        sem_post(&done);
    }
}

__attribute__((noinline)) void scale(struct series *s) {
    pthread_mutex_lock(&s->mutex);
    if (s->size < 1000) scale_half(s, 0), scale_half(s, 1);
    else sem_post(&start), scale_half(s, 0), sem_wait(&done);
    pthread_mutex_unlock(&s->mutex);
}

static void *client(void *unused) { return push(&series, 1), scale(&series), last(&series), unused; }

int main(int argc, char **argv) {
    series.values = calloc(100000, sizeof *series.values);
    sem_init(&start, 0, 0), sem_init(&done, 0, 0);
    pthread_t worker, other;
    pthread_create(&worker, NULL, second_half, &series);
    pthread_create(&other, NULL, client, NULL);
    client(NULL);
    pthread_join(other, NULL);
    if (argc > 1) {
        for (int i = 0; i < 50000; i++) push(&series, i);
        for (int i = 0; i < 20; i++) scale(&series);
    }
    quit = 1;
    sem_post(&start);
    pthread_join(worker, NULL);
}
