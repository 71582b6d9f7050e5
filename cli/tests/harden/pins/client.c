// client SHAPE shared|separate MILLISECONDS: two threads call the shape on one object or on two, for so long, or until the log has a line.
#include <dlfcn.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static long (*shape)(void *);
static atomic_int is_over;

static void *work(void *object) {
    while (!is_over) shape(object);
    return 0;
}

int main(int count, char **words) {
    pthread_t threads[2];
    struct stat log;
    static long objects[2][32];
    shape = dlsym(RTLD_DEFAULT, words[1]);
    for (long i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, objects[strcmp(words[2], "shared") ? i : 0]);
    for (int left = atoi(words[3]); left > 0 && (stat("log", &log) || !log.st_size); left--) usleep(1000);
    is_over = 1;
    for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
}
