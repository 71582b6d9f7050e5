// Two threads take two mutexes in opposite orders. The thread that a constructor has started cannot end that.
#include <pthread.h>
#include <unistd.h>

static pthread_mutex_t mutexes[2] = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};

static void *idle(void *unused) {
    pause();
    return unused;
}

__attribute__((constructor)) static void start(void) {
    pthread_t worker;
    pthread_create(&worker, 0, idle, 0);
}

static void *lock_both(void *first) {
    pthread_mutex_lock(&mutexes[first != 0]);
    pthread_mutex_lock(&mutexes[first == 0]);
    pthread_mutex_unlock(&mutexes[0]);
    pthread_mutex_unlock(&mutexes[1]);
    return first;
}

int main(void) {
    pthread_t other;
    pthread_create(&other, 0, lock_both, mutexes);
    lock_both(0);
    return pthread_join(other, 0);
}
