// Looking at the next job and removing it are two critical sections, in a function that calls setjmp.
// `app N` does N jobs in each thread. With a further argument, the first thread jumps out between the two.
#include <assert.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdlib.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long next_job, rounds = 1;
static pthread_t other;

static __attribute__((noinline)) void inspect(void *refuses, jmp_buf trouble) {
    if (refuses)
        longjmp(trouble, 1);
}

static void clean(void *unused) {}

static void *work(void *refuses) {
    jmp_buf trouble;
    if (setjmp(trouble))
        exit(pthread_join(other, 0));
    for (long i = 0; i < rounds; i++) {
        pthread_mutex_lock(&lock);
        long job = next_job;
        pthread_mutex_unlock(&lock);
        inspect(refuses, trouble);
#ifdef CLEANUP
        pthread_cleanup_push(clean, 0);
#endif
        pthread_mutex_lock(&lock);
        next_job = job + 1;
        pthread_mutex_unlock(&lock);
#ifdef CLEANUP
        pthread_cleanup_pop(0);
#endif
    }
    return 0;
}

int main(int count, char **words) {
    if (count > 1)
        rounds = atol(words[1]);
    pthread_create(&other, 0, work, 0);
    work(count > 2 ? words[2] : 0);
    pthread_join(other, 0);
    assert(next_job == 2 * rounds);
}
