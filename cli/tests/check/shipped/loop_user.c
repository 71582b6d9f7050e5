// Two threads read `level` before a call of the library, CALL, and write it afterwards.
#include <pthread.h>

void loop_run(void (*handler)(void));
void loop_wait(int how);
int table_find(int (*compare)(int, int));

static int level, handled;

static void handle(void) { __atomic_fetch_add(&handled, 1, __ATOMIC_RELAXED); }
static int compare(int a, int b) { return a - b; }

static void *work(void *unused) {
    int seen = level;
    CALL;
    level = seen + 1;
    return unused;
}

int main(void) {
    pthread_t other;
    pthread_create(&other, 0, work, 0);
    work(0);
    return pthread_join(other, 0);
}
