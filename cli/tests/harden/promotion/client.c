// client SHAPE MILLISECONDS: two threads call the shape for so long, or until the log has a line.
#include <dlfcn.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static long (*shape)(void *, long);
static atomic_int is_over;
#ifdef INTERPOSE
static _Thread_local long bumps;
void bump(long *counter) { bumps++; }
#endif

static void *work(void *thread) {
    void *own = calloc(1, 256);
    long calls = 0;
    while (!is_over) shape(own, (long)thread), calls++;
#ifdef INTERPOSE
    if (bumps != calls) abort();
#endif
    return 0;
}

int main(int count, char **words) {
    pthread_t threads[2];
    struct stat log;
    shape = dlsym(RTLD_DEFAULT, words[1]);
    for (long i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, (void *)i);
    for (int left = atoi(words[2]); left > 0 && (stat("log", &log) || !log.st_size); left--) usleep(1000);
    is_over = 1;
    for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
