/* Threads count in a plugin, before and after a fork. Their numbers fall on one place of its tables, and they get the stacks of ended ones. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>
enum { PLACES = 1024, STEPS = 1000000 };
static int (*count)(void), collides;
static sem_t started;
static void *use(void *unused)
{
    int stays = collides = gettid() % PLACES == getpid() % PLACES;
    count(), sem_post(&started);
    for (int i = 0; stays && i < STEPS; i++) count();
    return unused;
}
static int loses_updates(void)
{
    int expected = count() + 2 * STEPS + 1;
    for (collides = 0; !collides; expected++) {
        pthread_t thread;
        if (pthread_create(&thread, 0, use, 0) || sem_wait(&started)) abort();
        for (int i = 0; collides && i < STEPS; i++) count();
        pthread_join(thread, 0);
    }
    return count() != expected;
}
int main(int argc, char **argv)
{
    int status;
    count = dlsym(dlopen(argv[1], RTLD_NOW), "count");
    if (sem_init(&started, 0, 0) || loses_updates()) return 1;
    return fork() ? wait(&status) < 0 || status : loses_updates();
}
