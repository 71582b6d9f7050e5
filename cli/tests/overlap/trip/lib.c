#include <pthread.h>
#include <stdlib.h>
struct trip { long metres; };
static struct trip *current;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
void trip_begin(void) {
    pthread_mutex_lock(&mutex);
    if (!current) current = calloc(1, sizeof *current);
    pthread_mutex_unlock(&mutex);
}
long trip_end(void) {
    pthread_mutex_lock(&mutex);
    long metres = current ? current->metres : 0;
    free(current);
    current = NULL;
    pthread_mutex_unlock(&mutex);
    return metres;
}
void trip_advance(int metres) {
    if (current) {
        pthread_mutex_lock(&mutex);
#ifdef FIXED
        if (current)
#endif
        current->metres += metres;
        pthread_mutex_unlock(&mutex);
    }
}
