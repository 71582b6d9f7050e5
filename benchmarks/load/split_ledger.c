// A balance is read in one critical section and written in the next. Right: no deposit is lost, at the cost of one section (-DFIXED).
#include "hot.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long balance;

static void operation(int thread, unsigned random) {
    pthread_mutex_lock(&mutex);
    long before = balance;
#ifndef FIXED
    pthread_mutex_unlock(&mutex);
    pthread_mutex_lock(&mutex);
#endif
    balance = before + 1;
    pthread_mutex_unlock(&mutex);
}

static int is_right(long operations) { return balance == operations; }
