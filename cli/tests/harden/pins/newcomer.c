// `peek` omits the mutex, and one thread calls it all the time, so its precaution pauses. Nothing is written, so nothing pins it.
// `newcomers` has new threads call `peek` until twelve have found the paused lock on. It resumes by itself at most nine times within the
// time limit.
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

extern volatile unsigned char __atomfix_budget[] __attribute__((weak));
enum { SWITCH = 64, ON = 0 };
static struct mean { pthread_mutex_t mutex; long count, sum; } shared;
static atomic_int is_over, found_on;

void add(struct mean *own) { pthread_mutex_lock(&own->mutex), own->count++, own->sum++, pthread_mutex_unlock(&own->mutex); }
long peek(struct mean *own) { return own->count ? own->sum / own->count : __atomfix_budget[SWITCH] == ON; }
static void *hot(void *own) { while (!is_over) peek(own); return own; }
static void *late(void *own) { found_on += peek(own); return own; }

int newcomers(void) {
    pthread_t first, next;
    alarm(30);
    pthread_create(&first, 0, hot, &shared);
    while (found_on < 12) {
        while (__atomfix_budget[SWITCH] == ON) {}
        for (volatile int i = 0; i < 10000000; i++) {}
        if (__atomfix_budget[SWITCH] != ON) pthread_create(&next, 0, late, &shared), pthread_join(next, 0);
    }
    is_over = 1;
    return pthread_join(first, 0);
}
