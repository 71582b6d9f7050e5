#pragma once
// Counts the bytes of records, which are buffered and then flushed.
#include <pthread.h>

struct journal {
  pthread_mutex_t file_lock; // Taken before buffer_lock.
  long written;
  pthread_mutex_t buffer_lock;
  int buffered, records;
};

void journal_init(struct journal *j);
int journal_append(struct journal *j, int size);
int journal_flush(struct journal *j);
int journal_discard(struct journal *j);
long journal_size(struct journal *j);
long journal_rotate(struct journal *j);
