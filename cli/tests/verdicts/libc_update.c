// Two threads call strsep, strtok_r or rand_r on the same state without a lock, and can get the same result.
#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
static char *cursor;
static unsigned seed = 1;
static long calls;
static void *work(void *p) {
    for (long i = 0; i < calls; i++) {
#if defined STRSEP
        strsep(&cursor, ",");
#elif defined STRTOK_R
        strtok_r(0, ",", &cursor);
#else
        rand_r(&seed);
#endif
    }
    return p;
}
int main(int argc, char **argv) {
    calls = argc > 1 ? atol(argv[1]) : 1;
    char *text = calloc(4 * calls + 2, 1);
    for (long i = 0; i <= 4 * calls; i++)
        text[i] = i % 2 ? ',' : 'x';
    cursor = text;
    pthread_t a, b;
    pthread_create(&a, 0, work, 0);
    pthread_create(&b, 0, work, 0);
    pthread_join(a, 0);
    pthread_join(b, 0);
#ifdef RAND_R
    unsigned expected = 1;
    for (long i = 0; i < 2 * calls; i++)
        rand_r(&expected);
    assert(seed == expected);
#else
    assert(cursor == text + 4 * calls);
#endif
}
