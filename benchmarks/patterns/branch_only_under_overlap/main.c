// A getter forgets the mutex: it loads the head of a queue and, if there is one, reads from it. The queue is non-empty only for a moment, so profiled
// runs see the race on the head but never the branch that dereferences it.
// Right result: the load of a racing pointer and its uses belong together, also on a branch that no run took.
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

struct alarm { char label[32]; long due; };
static struct { pthread_mutex_t mutex; struct alarm *first; } clock_queue = {PTHREAD_MUTEX_INITIALIZER, NULL};

__attribute__((noinline)) static struct alarm *first_alarm(void) { return clock_queue.first; }
__attribute__((noinline)) static long remaining(const struct alarm *a, long now) { return a->due - now; }

static long next_due(long now) {
#ifdef FIXED
    pthread_mutex_lock(&clock_queue.mutex);
#endif
    struct alarm *a = first_alarm();
    long wait = a ? remaining(a, now) : -1;
#ifdef FIXED
    pthread_mutex_unlock(&clock_queue.mutex);
#endif
    return wait;
}

static void *arm_and_cancel(void *arg) {
    usleep(20000); // stands for building a request
    struct alarm *a = calloc(1, sizeof *a);
    a->due = 500;
    pthread_mutex_lock(&clock_queue.mutex);
    clock_queue.first = a;
    pthread_mutex_unlock(&clock_queue.mutex);
    usleep(100); // stands for sending it
    pthread_mutex_lock(&clock_queue.mutex);
    a = clock_queue.first;
    clock_queue.first = NULL;
    free(a);
    pthread_mutex_unlock(&clock_queue.mutex);
    return arg;
}

static void *poll_once(void *arg) { return (void *)next_due(100); }

int main(void) {
    pthread_t a, b;
    pthread_create(&a, NULL, arm_and_cancel, NULL);
    pthread_create(&b, NULL, poll_once, NULL);
    pthread_join(a, NULL);
    pthread_join(b, NULL);
    return 0;
}
