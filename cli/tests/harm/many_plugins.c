/* Loads hundreds of copies of a plugin at once, uses them from threads that come and go, unloads them, and does it all again. */
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
enum { PLUGINS = 300, ROUNDS = 4, THREADS = 3 };
static void *plugins[PLUGINS];
static int call(int n, const char *name) { return ((int (*)(void))dlsym(plugins[n], name))(); }
static void *use(void *unused)
{
    for (int n = 0; n < PLUGINS; n++) call(n, "count");
    return unused;
}
static long pages(void)
{
    long size = 0;
    FILE *file = fopen("/proc/self/statm", "r");
    if (fscanf(file, "%ld", &size) != 1 || fclose(file)) abort();
    return size;
}
int main(int argc, char **argv)
{
    long first = 0;
    for (int round = 0; round < ROUNDS; round++) {
        for (int n = 0; n < PLUGINS; n++) {
            char path[32];
            snprintf(path, sizeof path, "./copy%d.so", n);
            if (round == 0) {
                FILE *from = fopen(argv[1], "r"), *to = fopen(path, "w");
                char block[4096];
                for (size_t size; (size = fread(block, 1, sizeof block, from));) fwrite(block, 1, size, to);
                fclose(from), fclose(to);
            }
            if (!(plugins[n] = dlopen(path, RTLD_NOW))) return puts(dlerror()), 1;
        }
        for (int i = 0; i < THREADS; i++) {
            pthread_t thread;
            if (pthread_create(&thread, 0, use, 0) || pthread_join(thread, 0)) abort();
        }
        use(0);
        for (int n = 0; n < PLUGINS; n++)
            if (call(n, "total") != THREADS + 1 || dlclose(plugins[n])) return puts("a plugin was not loaded afresh"), 1;
        if (round == 0) first = pages();
    }
    puts(pages() - first < 256 ? "nothing is left" : "memory is left");
}
