// A worker marks a ticket ready with a compare-and-swap in inline assembly, then reads one more field of it; the owner frees a ticket once it is ready.
// The pair forms only if profiling sees the assembly's memory operand.
// Right result: the ticket is not freed between the mark and the last read.
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#ifdef FIXED
static pthread_mutex_t fix = PTHREAD_MUTEX_INITIALIZER;
#define BEGIN() pthread_mutex_lock(&fix)
#define END() pthread_mutex_unlock(&fix)
#else
#define BEGIN() ((void)0)
#define END() ((void)0)
#endif

struct desk { pthread_mutex_t mutex; pthread_cond_t rung; int rings; };
struct ticket { char header[32]; struct desk *desk; int ready; };

static struct desk desk = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, 0};

static int swap_if(int *word, int expected, int wanted) {
    __asm__ __volatile__("lock cmpxchgl %2, %1" : "+a"(expected), "+m"(*word) : "r"(wanted) : "memory", "cc");
    return expected;
}

static void ring(struct desk *d) {
    pthread_mutex_lock(&d->mutex);
    d->rings++;
    pthread_cond_signal(&d->rung);
    pthread_mutex_unlock(&d->mutex);
}

static void *finish(void *arg) {
    struct ticket *t = arg;
    struct desk *d = NULL;
    BEGIN();
    if (swap_if(&t->ready, 0, 1) == 0)
        d = t->desk;
    END();
    if (d)
        ring(d);
    return NULL;
}

int main(void) {
    struct ticket *open[2];
    pthread_t workers[2];
    for (int i = 0; i < 2; i++) {
        open[i] = calloc(1, sizeof *open[i]);
        open[i]->desk = &desk;
    }
    for (int i = 0; i < 2; i++)
        pthread_create(&workers[i], NULL, finish, open[i]);
    for (int left = 2; left > 0;) {
        pthread_mutex_lock(&desk.mutex);
        while (desk.rings == 0)
            pthread_cond_wait(&desk.rung, &desk.mutex);
        desk.rings = 0;
        pthread_mutex_unlock(&desk.mutex);
        for (int i = 0; i < 2; i++) {
            if (open[i] && swap_if(&open[i]->ready, 1, 0) == 1) {
                BEGIN();
                free(open[i]);
                END();
                open[i] = NULL;
                left--;
            }
        }
    }
    for (int i = 0; i < 2; i++)
        pthread_join(workers[i], NULL);
    return 0;
}
