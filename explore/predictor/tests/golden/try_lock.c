// The program of `flat.trace` and `version-2.trace`: a deadlock in which one thread took its first mutex by a try-lock.
#include <pthread.h>

static pthread_mutex_t left = PTHREAD_MUTEX_INITIALIZER, right = PTHREAD_MUTEX_INITIALIZER;
static int moved;

static void *hurried(void *unused) {
    if (pthread_mutex_trylock(&left) == 0) {
        pthread_mutex_lock(&right);
        moved++;
        pthread_mutex_unlock(&right);
        pthread_mutex_unlock(&left);
    }
    return unused;
}

static void *patient(void *unused) {
    pthread_mutex_lock(&right);
    pthread_mutex_lock(&left);
    moved--;
    pthread_mutex_unlock(&left);
    pthread_mutex_unlock(&right);
    return unused;
}

int main(void) {
    pthread_t one, other;
    pthread_create(&one, NULL, hurried, NULL);
    pthread_create(&other, NULL, patient, NULL);
    pthread_join(one, NULL);
    pthread_join(other, NULL);
}
