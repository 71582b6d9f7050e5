#include "permits.h"

void permits_init(struct permits *p, int available) {
  pthread_mutex_init(&p->lock, NULL);
  pthread_mutex_init(&p->stats_lock, NULL);
  pthread_cond_init(&p->changed, NULL);
  p->available = available;
  p->granted = p->stopped = 0;
}

int permits_acquire(struct permits *p) {
  pthread_mutex_lock(&p->lock);
  if (p->available <= 0 && !p->stopped)
    pthread_cond_wait(&p->changed, &p->lock);
  if (p->stopped) {
    pthread_mutex_unlock(&p->lock);
    return -1;
  }
  p->available--;
  int left = p->available;
  pthread_mutex_unlock(&p->lock);
  pthread_mutex_lock(&p->stats_lock);
  p->granted++;
  pthread_mutex_unlock(&p->stats_lock);
  return left;
}

void permits_release(struct permits *p) {
  pthread_mutex_lock(&p->lock);
  p->available++;
  pthread_cond_signal(&p->changed);
  pthread_mutex_unlock(&p->lock);
}

void permits_stop(struct permits *p) {
  pthread_mutex_lock(&p->lock);
  p->stopped = 1;
  pthread_cond_broadcast(&p->changed);
  pthread_mutex_unlock(&p->lock);
}

int permits_available(struct permits *p) {
  pthread_mutex_lock(&p->lock);
  int available = p->available;
  pthread_mutex_unlock(&p->lock);
  return available;
}

long permits_granted(struct permits *p) {
  pthread_mutex_lock(&p->stats_lock);
  long granted = p->granted;
  pthread_mutex_unlock(&p->stats_lock);
  return granted;
}
