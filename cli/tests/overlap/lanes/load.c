/* In each round, one worker's callback waits until the other has made a call, in the way that the argument names. */
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#define ROUNDS 300
void lane_run(int, long *, long (*)(long));
static const char *way;
static sem_t turn;
static pthread_barrier_t barrier;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER, gate = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
static _Atomic long done;
static int ends[2];
static jmp_buf back;
static int is(const char *name) { return !strcmp(way, name); }
static long same(long x) { return x; }
static void calls(int unused) { lane_run(2, &(long){unused}, same); }
static long waits(long round) {
    char byte;
    if (is("signal")) raise(SIGUSR1);
    if (is("fork")) {
        int status = 1;
        if (!fork()) calls(0), _exit(0);
        if (wait(&status) < 0 || status) abort();
    }
    sem_post(&turn);
    if (is("jump")) longjmp(back, 1);
    if (is("exit")) pthread_exit(0);
    if (is("spin")) while (done < round) {}
    if (is("pipe") && read(ends[0], &byte, 1) != 1) abort();
    if (is("timeout") && poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, 50) == 1 && read(ends[0], &byte, 1) != 1) abort();
    if (is("mutex")) pthread_mutex_lock(&gate), pthread_mutex_unlock(&gate);
    if (is("barrier") || is("signal") || is("fork")) pthread_barrier_wait(&barrier);
    pthread_mutex_lock(&mutex);
    while (is("condition") && done < round) pthread_cond_wait(&condition, &mutex);
    pthread_mutex_unlock(&mutex);
    return round;
}
static void *first(void *round) {
    if (!setjmp(back)) lane_run(0, &(long){(long)round}, waits);
    if (is("jump")) pthread_barrier_wait(&barrier);
    return 0;
}
int main(int count, char **words) {
    way = words[count - 1];
    sem_init(&turn, 0, 0), pthread_barrier_init(&barrier, 0, 2), signal(SIGUSR1, calls);
    for (long round = 1; round <= ROUNDS; round++) {
        pthread_t other;
        if (pipe(ends)) abort();
        pthread_mutex_lock(&gate), pthread_create(&other, 0, first, (void *)round), sem_wait(&turn);
        lane_run(1, &(long){round}, same);
        pthread_mutex_lock(&mutex), done = round, pthread_cond_signal(&condition), pthread_mutex_unlock(&mutex);
        if (write(ends[1], "", 1) != 1) abort();
        if (is("barrier") || is("signal") || is("fork") || is("jump")) pthread_barrier_wait(&barrier);
        pthread_mutex_unlock(&gate), pthread_join(other, 0), close(ends[0]), close(ends[1]);
    }
}
