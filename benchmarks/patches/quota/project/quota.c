#include "quota.h"

void quota_init(struct quota *q, long limit) {
  pthread_mutex_init(&q->lock, NULL);
  pthread_mutex_init(&q->stats_lock, NULL);
  q->limit = limit;
  q->used = q->peak = q->denied = 0;
}

static void count_denial(struct quota *q) {
  pthread_mutex_lock(&q->stats_lock);
  q->denied++;
  pthread_mutex_unlock(&q->stats_lock);
}

long quota_left(struct quota *q) {
  pthread_mutex_lock(&q->lock);
  long left = q->limit - q->used;
  pthread_mutex_unlock(&q->lock);
  return left;
}

int quota_charge(struct quota *q, long size) {
  if (size <= 0)
    return -2;
  if (size > quota_left(q)) {
    count_denial(q);
    return -1;
  }
  pthread_mutex_lock(&q->lock);
  q->used += size;
  if (q->used > q->peak)
    q->peak = q->used;
  pthread_mutex_unlock(&q->lock);
  return 0;
}

void quota_refund(struct quota *q, long size) {
  pthread_mutex_lock(&q->lock);
  if (size > 0 && size <= q->used)
    q->used -= size;
  pthread_mutex_unlock(&q->lock);
}

long quota_shrink(struct quota *q, long size) {
  long left = quota_left(q);
  long taken = size < left ? size : left;
  pthread_mutex_lock(&q->lock);
  q->limit -= taken;
  pthread_mutex_unlock(&q->lock);
  return taken;
}

long quota_peak(struct quota *q) {
  pthread_mutex_lock(&q->lock);
  long peak = q->peak;
  pthread_mutex_unlock(&q->lock);
  return peak;
}

int quota_denials(struct quota *q) {
  pthread_mutex_lock(&q->stats_lock);
  int denied = q->denied;
  pthread_mutex_unlock(&q->stats_lock);
  return denied;
}
