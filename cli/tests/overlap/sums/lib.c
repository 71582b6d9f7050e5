#include <pthread.h>
#include <stdlib.h>
struct engine { const int *input; int length, sign; long sum; int reports; long reported; pthread_mutex_t report_mutex; };
static struct engine *shared;
static pthread_mutex_t shared_mutex = PTHREAD_MUTEX_INITIALIZER;

__attribute__((noinline)) static void add(struct engine *e, int i) { e->sum += e->sign * e->input[i]; }
static long run(struct engine *e, const int *input, int length, int sign) {
    e->input = input, e->length = length, e->sign = sign, e->sum = 0;
    for (int i = 0; i < e->length; i++) add(e, i);
#ifndef NO_INNER
    if (e->reports) {
        pthread_mutex_lock(&e->report_mutex);
        e->reported += length;
        pthread_mutex_unlock(&e->report_mutex);
    }
#endif
    return e->sum;
}
void sums_open(int reports) {
    shared = calloc(1, sizeof *shared);
    shared->reports = reports;
    pthread_mutex_init(&shared->report_mutex, NULL);
}
long sums_credit(const int *input, int length) {
    pthread_mutex_lock(&shared_mutex);
    long sum = run(shared, input, length, 1);
    pthread_mutex_unlock(&shared_mutex);
    return sum;
}
long sums_debit(const int *input, int length) {
#ifdef FIXED
    pthread_mutex_lock(&shared_mutex);
#endif
    long sum = run(shared, input, length, -1);
#ifdef FIXED
    pthread_mutex_unlock(&shared_mutex);
#endif
    return sum;
}
