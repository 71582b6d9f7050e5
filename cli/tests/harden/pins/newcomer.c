// `peek` omits the mutex, and one thread calls it all the time, so its precaution pauses. Nothing is written, so nothing pins it.
// With an argument, new threads call `peek` until twelve have found the paused lock on. It resumes by itself at most nine times within the
// time limit.
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

extern volatile unsigned char __atomfix_budget[] __attribute__((weak));
enum { SWITCH = 64, ON = 0 };
struct { pthread_mutex_t mutex; long count, spare; } shared;
static atomic_int is_over, found_on;

static void *add(void *p) { return pthread_mutex_lock(&shared.mutex), shared.count++, shared.spare++, pthread_mutex_unlock(&shared.mutex), p; }
__attribute__((noinline)) int peek(void) { return shared.count == shared.spare && __atomfix_budget[SWITCH] == ON; }
static void *hot(void *p) { while (!is_over) peek(); return p; }
static void *region(void *p) { found_on += peek(); return p; }

int main(int count, char **words) {
    pthread_t first, late;
    if (count == 1) {
        pthread_create(&first, 0, add, 0), add(0);
        return pthread_join(first, 0);
    }
    alarm(30);
    pthread_create(&first, 0, hot, 0);
    while (found_on < 12) {
        while (__atomfix_budget[SWITCH] == ON) {}
        for (volatile int i = 0; i < 10000000; i++) {}
        if (__atomfix_budget[SWITCH] != ON) pthread_create(&late, 0, region, 0), pthread_join(late, 0);
    }
    is_over = 1;
    return pthread_join(first, 0);
}
