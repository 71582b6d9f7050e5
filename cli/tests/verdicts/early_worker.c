// A correct wake-up by a thread that a constructor has started.
#include <pthread.h>
#include <semaphore.h>

static sem_t asked, answered;

static void *answer(void *unused) {
    sem_wait(&asked);
    sem_post(&answered);
    return unused;
}

__attribute__((constructor)) static void start(void) {
    pthread_t worker;
    sem_init(&asked, 0, 0);
    sem_init(&answered, 0, 0);
    pthread_create(&worker, 0, answer, 0);
}

int main(void) {
    sem_post(&asked);
    return sem_wait(&answered);
}
