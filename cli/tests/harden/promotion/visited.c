// `peek` omits the mutex, and one thread calls it all the time, so its precaution pauses. Nothing is written, so nothing collides.
// visited region|section: new threads call `peek`, or lock the mutex, until twelve have found the paused lock on. It resumes by itself
// at most nine times within the time limit.
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

extern volatile unsigned char __atomfix_budget[] __attribute__((weak));
enum { SWITCH = 64, ON = 0 };
struct { pthread_mutex_t mutex; long count, spare; } shared;
static atomic_int is_over, found_on;

__attribute__((noinline)) void add(long by) {
    pthread_mutex_lock(&shared.mutex);
    if (by) shared.count += by;
    else found_on += __atomfix_budget[SWITCH] == ON;
    pthread_mutex_unlock(&shared.mutex);
}
__attribute__((noinline)) int peek(long by) {
    long before = shared.count;
    int is_on = __atomfix_budget[SWITCH] == ON;
    if (by) shared.count = before + by;
    return is_on + (int)(before - shared.count);
}
static void *hot(void *p) { while (!is_over) peek(0); return p; }
static void *region(void *p) { found_on += peek(0); return p; }
static void *section(void *p) { add(0); return p; }

int main(int count, char **words) {
    pthread_t first, late;
    if (count == 1) {
        pthread_create(&first, 0, (void *(*)(void *))add, (void *)1), add(1);
        return pthread_join(first, 0);
    }
    alarm(30);
    pthread_create(&first, 0, hot, 0);
    while (found_on < 12) {
        while (__atomfix_budget[SWITCH] == ON) {}
        for (volatile int i = 0; i < 10000000; i++) {}
        if (__atomfix_budget[SWITCH] != ON) pthread_create(&late, 0, strcmp(words[1], "region") ? section : region, 0), pthread_join(late, 0);
    }
    is_over = 1;
    return pthread_join(first, 0);
}
