// `add` omits a reader-writer lock, and so gets a lock by type. A hot reader pauses that, and new readers spend the budget of visits.
// The first writer must still find it on.
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

extern volatile unsigned char __atomfix_budget[] __attribute__((weak));
struct sum { pthread_rwlock_t guard; long total; };
static atomic_int is_hardened, is_over, has_left, found_on;

static int is_on(void) { return is_hardened && __atomfix_budget[64] == 0; }

__attribute__((noinline)) void add_locked(struct sum *sum) {
    pthread_rwlock_wrlock(&sum->guard), sum->total++, pthread_rwlock_unlock(&sum->guard);
}
__attribute__((noinline)) int add(struct sum *sum) {
    long before = sum->total;
    sum->total = before + 1;
    return is_on();
}
__attribute__((noinline)) long get(struct sum *sum) {
    pthread_rwlock_rdlock(&sum->guard);
    long total = sum->total + is_on();
    pthread_rwlock_unlock(&sum->guard);
    return total;
}
static void *hot(void *sum) {
    while (!is_over || is_on()) get(sum);
    return has_left = 1, sum;
}
static void *late(void *sum) { return found_on = get(sum), sum; }
static void *writer(void *sum) { return found_on = add(sum), sum; }

int main(int count, char **words) {
    pthread_t first, other;
    struct sum *sum = calloc(1, sizeof *sum);
    if (count == 1) {
        pthread_create(&first, 0, (void *(*)(void *))add_locked, sum), add_locked(sum);
        return pthread_join(first, 0);
    }
    alarm(30);
    is_hardened = 1;
    pthread_create(&first, 0, hot, sum);
    for (int refused = 0; refused < 8; refused = found_on ? 0 : refused + 1) {
        while (is_on()) {}
        for (volatile int i = 0; i < 10000000; i++) {}
        pthread_create(&other, 0, late, sum), pthread_join(other, 0);
    }
    for (is_over = 1; !has_left;) {}
    pthread_create(&other, 0, writer, sum), pthread_join(other, 0);
    return !found_on;
}
