// One of the two functions of a stack forgets its mutex. Right: no element is lost, at the cost of that mutex (-DFIXED).
#include "hot.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long depth, pushed, popped;

static void push(void) {
    pthread_mutex_lock(&mutex);
    depth = depth + 1;
    pushed = pushed + depth % 2;
    pthread_mutex_unlock(&mutex);
}

static void pop(void) {
#ifdef FIXED
    pthread_mutex_lock(&mutex);
#endif
    popped = popped + depth % 2;
    depth = depth - 1;
#ifdef FIXED
    pthread_mutex_unlock(&mutex);
#endif
}

static void operation(int thread, unsigned random) {
    push();
    pop();
}

static int is_right(long operations) { return depth == 0 && pushed == popped; }
