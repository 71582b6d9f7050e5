// The frame of a program with one hot bug. `PROGRAM N` calls `operation` N times in each of two threads, with about 50 ns of other work
// between two calls, and fails unless `is_right` then holds.
#include <pthread.h>
#include <stdlib.h>

static void operation(int thread, unsigned random);
static int is_right(long operations);
static long rounds;

static void *work(void *thread) {
    unsigned random = (unsigned)(long)thread + 1;
    for (long round = 0, last = rounds; round < last; round++) {
        for (int step = 0; step < 30; step++)
            random = (random ^ random >> 15) * 2654435761u + 1;
        operation((int)(long)thread, random >> 8);
    }
    return NULL;
}

int main(int count, char **words) {
    pthread_t threads[2];
    rounds = count > 1 ? atol(words[1]) : 1;
    for (long n = 0; n < 2; n++)
        pthread_create(&threads[n], NULL, work, (void *)n);
    for (int n = 0; n < 2; n++)
        pthread_join(threads[n], NULL);
    return !is_right(2 * rounds);
}
