// Two workers number their jobs in the order of completion. Any order is right, but plain runs all give one.
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int jobs = 2, next_job, next_number, numbers[64];
static long size = 10;
static unsigned results[64];

__attribute__((noinline)) static unsigned compute(int job) {
    unsigned x = job;
    for (long i = 0; i < size; i++) x = x * 1664525 + (x >> 9) + 1;
    return x;
}

static void *work(void *is_late) {
    if (is_late) usleep(2000); // so that plain runs agree
    for (;;) {
        pthread_mutex_lock(&mutex);
        int job = next_job < jobs ? next_job++ : -1;
        pthread_mutex_unlock(&mutex);
        if (job < 0) return NULL;
        results[job] = compute(job);
        pthread_mutex_lock(&mutex);
        numbers[job] = next_number++;
        pthread_mutex_unlock(&mutex);
    }
}

int main(int argc, char **argv) {
    pthread_t a, b;
    pthread_create(&a, NULL, work, NULL);
    pthread_create(&b, NULL, work, &b);
    pthread_join(a, NULL);
    pthread_join(b, NULL);
    for (int job = 0; job < jobs; job++) {
        printf("job %d: number %d, result %08x\n", job, numbers[job], results[job]);
    }
}
