// The precaution of `second` is only taken under that of `first`, and both are hot. Nothing is gained by watching it while that lock keeps the
// other threads out, so its turn comes when the look at that one is over. OUTER is its number, and RECORD where its watch record is.
#include <pthread.h>
#include <unistd.h>

extern volatile unsigned char __atomfix_budget[] __attribute__((weak));
enum { SWITCHES = 64, ON = 0, NOTING = 16 };
volatile long first, second;
static __thread int is_checked, inner_alone, too_early;

static int is_noted(void) { return is_checked && __atomfix_budget[NOTING]; }
static int has_look(void) { return __atomfix_budget[RECORD] && __atomfix_budget[SWITCHES + OUTER] == ON; }

__attribute__((noinline)) void update(long by) {
    long outer = first;
    int had_look = is_checked && has_look(), in_outer = is_noted();
    long inner = second;
    int in_inner = is_noted();
    second = inner * 3 + by;
    if (in_inner && !in_outer) inner_alone++, too_early += had_look && has_look();
    first = outer * 3 + by;
}
static void *call(void *p) { return update(1), p; }
static void *idle(void *p) { return pause(), p; }

int main(int count, char **words) {
    pthread_t other;
    if (count == 1) return pthread_create(&other, 0, call, 0), call(0), pthread_join(other, 0);
    alarm(30);
    pthread_create(&other, 0, idle, 0);
    for (is_checked = 1; inner_alone < 32;) update(1);
    // A look can end and begin again within one call.
    return too_early > 2;
}
