// A portability layer that is built without atomfix.
#include <pthread.h>

void portable_lock(void *mutex) { pthread_mutex_lock(mutex); }
void portable_unlock(void *mutex) { pthread_mutex_unlock(mutex); }
void portable_add(long *tally, long by) { *(volatile long *)tally += by; }
