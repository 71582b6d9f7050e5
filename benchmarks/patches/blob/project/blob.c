#include "blob.h"

#include <pthread.h>
#include <stdlib.h>

struct blob {
  int refs;
  pthread_mutex_t data_lock;
  int size;
  unsigned char data[8];
};

blob *blob_new(void) {
  blob *b = calloc(1, sizeof *b);
  if (!b)
    return NULL;
  pthread_mutex_init(&b->data_lock, NULL);
  b->refs = 1;
  return b;
}

void blob_ref(blob *b) {
  b->refs++;
}

int blob_unref(blob *b) {
  b->refs--;
  int left = b->refs;
  if (left == 0) {
    pthread_mutex_destroy(&b->data_lock);
    free(b);
  }
  return left;
}

int blob_is_shared(blob *b) {
  int shared = b->refs > 1;
  return shared;
}

int blob_append(blob *b, unsigned char byte) {
  pthread_mutex_lock(&b->data_lock);
  int fits = b->size < (int)sizeof b->data;
  if (fits)
    b->data[b->size++] = byte;
  pthread_mutex_unlock(&b->data_lock);
  return fits ? 0 : -1;
}

int blob_checksum(blob *b) {
  int sum = 0;
  pthread_mutex_lock(&b->data_lock);
  for (int i = 0; i < b->size; i++)
    sum += b->data[i];
  pthread_mutex_unlock(&b->data_lock);
  return sum;
}
