// `add` omits a reader-writer lock, and so gets a lock by type. It also reads `level`, which is set without any lock.
// by_type own|other MILLISECONDS: beside `add`, a thread updates the guarded data or `level`, for so long or until the log has a line.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static pthread_rwlock_t guard = PTHREAD_RWLOCK_INITIALIZER;
long total, level;
static atomic_int is_over;

__attribute__((noinline)) void add_locked(void) { pthread_rwlock_wrlock(&guard), total++, pthread_rwlock_unlock(&guard); }
__attribute__((noinline)) void add(void) {
    long before = total;
    total = before + level;
}
static void *adding(void *p) { while (!is_over) add(); return p; }
static void *own(void *p) { while (!is_over) add_locked(); return p; }
static void *other(void *p) { for (long n = 0; !is_over; n++) level = n; return p; }

int main(int count, char **words) {
    pthread_t threads[2];
    struct stat log;
    if (count == 1) {
        pthread_create(&threads[0], 0, (void *(*)(void *))add_locked, 0), add_locked();
        return pthread_join(threads[0], 0);
    }
    pthread_create(&threads[0], 0, adding, 0), pthread_create(&threads[1], 0, strcmp(words[1], "own") ? other : own, 0);
    for (int left = atoi(words[2]); left > 0 && (stat("log", &log) || !log.st_size); left--) usleep(1000);
    is_over = 1;
    for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
