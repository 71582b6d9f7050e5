// `add` omits a reader-writer lock, and so gets a lock by type. It also reads `level`, which is set without any lock.
// by_type own|other|readers MILLISECONDS: beside `add`, a thread updates the guarded data or `level`; or else two readers race on `uses`.
// That goes on for so long, or until the log has a line.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct sum { pthread_rwlock_t guard; long total; };
long level, uses;
static atomic_int is_over;

__attribute__((noinline)) void add_locked(struct sum *sum) {
    pthread_rwlock_wrlock(&sum->guard), sum->total++, pthread_rwlock_unlock(&sum->guard);
}
__attribute__((noinline)) void add(struct sum *sum) {
    long before = sum->total;
    sum->total = before + level;
}
__attribute__((noinline)) long get(struct sum *sum, long *count) {
    pthread_rwlock_rdlock(&sum->guard);
    long twice = sum->total;
    ++*count;
    twice += sum->total;
    pthread_rwlock_unlock(&sum->guard);
    return twice;
}
static void *adding(void *sum) { while (!is_over) add(sum); return sum; }
static void *own(void *sum) { while (!is_over) add_locked(sum); return sum; }
static void *other(void *sum) { for (long n = 0; !is_over; n++) level = n; return sum; }
static void *reading(void *sum) { while (!is_over) get(sum, &uses); return sum; }

int main(int count, char **words) {
    pthread_t threads[2];
    struct stat log;
    struct sum *sum = calloc(1, sizeof *sum);
    if (count == 1) {
        pthread_create(&threads[0], 0, (void *(*)(void *))add_locked, sum), add_locked(sum);
        return pthread_join(threads[0], 0);
    }
    int reads = !strcmp(words[1], "readers");
    pthread_create(&threads[0], 0, reads ? reading : adding, sum);
    pthread_create(&threads[1], 0, reads ? reading : strcmp(words[1], "own") ? other : own, sum);
    for (int left = atoi(words[2]); left > 0 && (stat("log", &log) || !log.st_size); left--) usleep(1000);
    is_over = 1;
    for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
