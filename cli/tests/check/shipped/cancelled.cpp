// `step` has no cleanup, until a repair spans its call through a pointer. With an argument, a thread that runs it is cancelled
// asynchronously; `allow_cancellation` is in another unit.
#include <cassert>
#include <pthread.h>
#include <unistd.h>

void allow_cancellation();

static unsigned long best;
static unsigned long successor(unsigned long value) { return value + 1; }
unsigned long (*improve)(unsigned long) = successor;

__attribute__((noinline)) void step() { best = improve(best); }

static void *once(void *) {
    step();
    return nullptr;
}

static void *search(void *) {
    allow_cancellation();
    for (;;)
        step();
}

int main(int count, char **) {
    pthread_t thread;
    for (int round = 0; count > 1 && round < 100; round++) {
        pthread_create(&thread, nullptr, search, nullptr);
        usleep(1000);
        pthread_cancel(thread);
        pthread_join(thread, nullptr);
    }
    best = 0;
    pthread_create(&thread, nullptr, once, nullptr);
    step();
    pthread_join(thread, nullptr);
    assert(best == 2);
}
