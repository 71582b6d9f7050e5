#include <pthread.h>
#include "bag.h"
static Bag<long> bag;
static void *work(void *unused) { return bag.add(1), unused; }
int main() {
    pthread_t other;
    pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
    return bag.take() + bag.take() != 2;
}
