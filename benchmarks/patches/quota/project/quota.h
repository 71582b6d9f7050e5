#pragma once
// A memory quota that threads share.
#include <pthread.h>

struct quota {
  pthread_mutex_t lock, stats_lock;
  long limit, used, peak;
  int denied;
};

void quota_init(struct quota *q, long limit);
long quota_left(struct quota *q);
int quota_charge(struct quota *q, long size);
void quota_refund(struct quota *q, long size);
long quota_shrink(struct quota *q, long size);
long quota_peak(struct quota *q);
int quota_denials(struct quota *q);
