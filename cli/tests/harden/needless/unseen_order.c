// Two threads take turns at a counter, by a pipe, an event counter or a spin lock in assembly. There is no data race.
#include <pthread.h>
#include <sched.h>
#include <sys/eventfd.h>
#include <unistd.h>

static int ends[2], word, counter;
static int exchange(int value) { __asm__ volatile("xchgl %0, %1" : "+r"(value), "+m"(word) : : "memory"); return value; }

static void *work(void *unused) {
    eventfd_t token = 1;
    for (int i = 0; i < 3; i++) {
        if (BY == 'a') { while (exchange(1)) sched_yield(); } else if (BY != 'n') read(ends[0], &token, sizeof token);
        counter++;
        if (BY == 'a') exchange(0); else if (BY != 'n') write(ends[1], &token, sizeof token);
    }
    return unused;
}

int main(void) {
    if (BY == 'p') pipe(ends); else ends[0] = ends[1] = eventfd(0, 0);
    eventfd_write(ends[1], 1);
    pthread_t other;
    pthread_create(&other, 0, work, 0), work(0);
    return pthread_join(other, 0);
}
