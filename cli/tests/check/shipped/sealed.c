// Two functions lack a mutex that lies behind a pointer. They are also called once that mutex is gone, which is right.
// `app` works in one thread, and `app N` in two, for N rounds.
#include <pthread.h>
#include <stdlib.h>
#include <sys/mman.h>

struct stock { long count; pthread_mutex_t *mutex; };
void add_one(struct stock *s) { pthread_mutex_lock(s->mutex); s->count += 1; pthread_mutex_unlock(s->mutex); }
void add_two(struct stock *s) { pthread_mutex_lock(s->mutex); s->count += 2; pthread_mutex_unlock(s->mutex); }
void take_one(struct stock *s) { s->count -= 1; }
void take_two(struct stock *s) { s->count -= 2; }

static long rounds = 3;

static void *work(void *s) {
    for (long i = 0; i < rounds; i++)
        add_one(s), take_one(s), add_two(s), take_two(s);
    return 0;
}

int main(int count, char **words) {
    struct stock *s = calloc(1, sizeof *s);
    pthread_t thread;
    s->mutex = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (count > 1)
        rounds = atol(words[1]);
    pthread_create(&thread, 0, work, s);
    if (count > 1)
        work(s);
    pthread_join(thread, 0);
    munmap(s->mutex, 4096);
    take_one(s), take_two(s);
    return s->count != -3;
}
