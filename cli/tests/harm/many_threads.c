/* More threads than the runtime has records for at first count in a plugin; each wave is dead when the next begins. */
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
enum { WAVES = 3, THREADS = 80, STEPS = 200 };
static int (*count)(void);
static pthread_barrier_t all;
static void *use(void *unused)
{
    count();
    pthread_barrier_wait(&all);
    for (int i = 1; i < STEPS; i++) count();
    return unused;
}
int main(int argc, char **argv)
{
    void *plugin = dlopen(argv[1], RTLD_NOW);
    count = dlsym(plugin, "count");
    pthread_barrier_init(&all, 0, THREADS);
    for (int wave = 0; wave < WAVES; wave++) {
        pthread_t threads[THREADS];
        for (int i = 0; i < THREADS; i++) if (pthread_create(&threads[i], 0, use, 0)) abort();
        for (int i = 0; i < THREADS; i++) pthread_join(threads[i], 0);
    }
    return ((int (*)(void))dlsym(plugin, "total"))() != WAVES * THREADS * STEPS;
}
