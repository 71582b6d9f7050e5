// Each file is a library, and with HOST its client. With BUGGY, each idiom has one function that lacks its lock or splits its section.
// `host` runs all idioms a few times without threads, and `host NAME` puts one under load.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifdef BUGGY
#define FORGOTTEN(...)
#define GAP(...) __VA_ARGS__
#else
#define FORGOTTEN(...) __VA_ARGS__
#define GAP(...)
#endif
#define LOCK pthread_mutex_lock
#define UNLOCK pthread_mutex_unlock
#define NEW(type) ((type *)calloc(1, sizeof(type)))

#ifdef HOST
static const char *loaded;
static long rounds = 3;
static int ran;
#define CHECK(condition) ((condition) ? (void)0 : abort())
// `right` may use `n`, the number of operations.
#define IDIOM(name, set_up, operation, right) \
    static void *name##_work(void *object) { \
        for (long round = 0; round < rounds; round++) operation; \
        return 0; \
    } \
    __attribute__((constructor)) static void name##_run(int count, char **words) { \
        if (count > 1) loaded = words[1], rounds = 100000; \
        if (loaded && strcmp(loaded, #name)) return; \
        pthread_t other; \
        void *object = set_up; \
        if (loaded) pthread_create(&other, 0, name##_work, object); \
        name##_work(object); \
        if (loaded) pthread_join(other, 0); \
        long n = loaded ? 2 * rounds : rounds; \
        CHECK(right); \
        ran++; \
    }
int main(void) { return !ran; }
#endif
