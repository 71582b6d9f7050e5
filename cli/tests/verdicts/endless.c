// A thread never ends, and is no spin loop.
#include <pthread.h>
static void *work(void *p) {
    for (volatile unsigned i = 1; i != 0; i += 2) /* never 0 */
        continue;
    return p;
}
int main(void) {
    pthread_t t;
    pthread_create(&t, 0, work, 0);
    pthread_join(t, 0);
}
