/* A thread's first call of a plugin comes from a signal handler, where the allocator must not be called. */
#include <dlfcn.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
void *__libc_malloc(size_t);
static int (*count)(void);
static __thread volatile int in_handler;
static volatile int allocations;
void *malloc(size_t size) { return allocations += in_handler, __libc_malloc(size); }
static void handle(int number) { in_handler = 1, count(), in_handler = 0; }
static void *interrupted(void *unused) { return raise(SIGUSR1), unused; }
int main(int argc, char **argv)
{
    pthread_t thread;
    count = dlsym(dlopen(argv[1], RTLD_NOW), "count");
    signal(SIGUSR1, handle);
    pthread_create(&thread, 0, interrupted, 0), pthread_join(thread, 0);
    printf("%d calls, %d allocations\n", count(), allocations);
}
