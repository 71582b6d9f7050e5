// Pattern: ownership is handed over under a mutex. The flusher swaps the buffers and sets a flag, and then works on the back buffer with
// no lock, so that others can append. The program is correct and has no data race. Right result: after hardening that work still takes no lock.
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct journal { pthread_mutex_t mutex; char *front, *back; long in_front, in_back; int flushing; unsigned sum; };
static struct journal journal = {PTHREAD_MUTEX_INITIALIZER};
static long capacity = 8;
static int is_load;
static atomic_int stop;

__attribute__((noinline)) void append(struct journal *j, long size) {
    pthread_mutex_lock(&j->mutex);
    if (j->in_front + size <= capacity) j->in_front += size;
    pthread_mutex_unlock(&j->mutex);
}

__attribute__((noinline)) int begin_flush(struct journal *j) {
    pthread_mutex_lock(&j->mutex);
    int is_mine = !j->flushing;
    if (is_mine) {
        char *full = j->front;
        j->front = j->back, j->back = full;
        j->in_back = j->in_front, j->in_front = 0;
        j->flushing = 1;
    }
    pthread_mutex_unlock(&j->mutex);
    return is_mine;
}

__attribute__((noinline)) void encode_back(struct journal *j) {
    unsigned sum = 0;
    for (long i = 0; i < j->in_back; i++) sum = sum * 31 + (j->back[i] ^ sum >> 7);
    j->sum += sum;
}

__attribute__((noinline)) void end_flush(struct journal *j) {
    pthread_mutex_lock(&j->mutex);
    j->flushing = 0, j->in_back = 0;
    pthread_mutex_unlock(&j->mutex);
}

static void *flusher(void *unused) {
    for (int i = 0; i < (is_load ? 12 : 2); i++) {
        append(&journal, capacity / 2);
        if (begin_flush(&journal)) {
            encode_back(&journal);
            end_flush(&journal);
        }
        if (is_load) usleep(1000);
    }
    stop = 1;
    return unused;
}

int main(int argc, char **argv) {
    if ((is_load = argc > 1)) capacity = 2000000;
    journal.front = calloc(capacity, 1), journal.back = calloc(capacity, 1);
    pthread_t thread;
    pthread_create(&thread, NULL, flusher, NULL);
    append(&journal, 1);
    while (is_load && !stop) {
        append(&journal, 1);
        usleep(2000);
    }
    pthread_join(thread, NULL);
}
