#pragma once
// A counting semaphore that can be shut down.
#include <pthread.h>

struct permits {
  pthread_mutex_t lock, stats_lock;
  pthread_cond_t changed;
  int available, stopped;
  long granted;
};

void permits_init(struct permits *p, int available);
int permits_acquire(struct permits *p);
void permits_release(struct permits *p);
void permits_stop(struct permits *p);
int permits_available(struct permits *p);
long permits_granted(struct permits *p);
