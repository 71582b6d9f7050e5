#include "journal.h"

enum { BUFFER_SIZE = 64 };

void journal_init(struct journal *j) {
  pthread_mutex_init(&j->file_lock, NULL);
  pthread_mutex_init(&j->buffer_lock, NULL);
  j->written = j->buffered = j->records = 0;
}

int journal_append(struct journal *j, int size) {
  pthread_mutex_lock(&j->buffer_lock);
  int fits = size > 0 && size <= BUFFER_SIZE - j->buffered;
  if (fits) {
    j->buffered += size;
    j->records++;
  }
  pthread_mutex_unlock(&j->buffer_lock);
  return fits ? 0 : -1;
}

int journal_flush(struct journal *j) {
  pthread_mutex_lock(&j->file_lock);
  int size = j->buffered;
  j->buffered = j->records = 0;
  j->written += size;
  pthread_mutex_unlock(&j->file_lock);
  return size;
}

int journal_discard(struct journal *j) {
  pthread_mutex_lock(&j->file_lock);
  int records = j->records;
  j->buffered = j->records = 0;
  pthread_mutex_unlock(&j->file_lock);
  return records;
}

long journal_size(struct journal *j) {
  pthread_mutex_lock(&j->file_lock);
  long size = j->written;
  size += j->buffered;
  pthread_mutex_unlock(&j->file_lock);
  return size;
}

long journal_rotate(struct journal *j) {
  pthread_mutex_lock(&j->file_lock);
  long written = j->written;
  j->written = 0;
  pthread_mutex_unlock(&j->file_lock);
  return written;
}
