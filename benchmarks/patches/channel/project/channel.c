#include "channel.h"

#include <pthread.h>
#include <stdlib.h>

enum { CAPACITY = 2 };

struct channel {
  pthread_mutex_t lock, tag_lock;
  pthread_cond_t readable, writable;
  int items[CAPACITY], head, count, closed;
  int tag;
};

channel *channel_new(void) {
  channel *c = calloc(1, sizeof *c);
  if (!c)
    return NULL;
  pthread_mutex_init(&c->lock, NULL);
  pthread_mutex_init(&c->tag_lock, NULL);
  pthread_cond_init(&c->readable, NULL);
  pthread_cond_init(&c->writable, NULL);
  return c;
}

void channel_free(channel *c) {
  pthread_cond_destroy(&c->readable);
  pthread_cond_destroy(&c->writable);
  pthread_mutex_destroy(&c->lock);
  pthread_mutex_destroy(&c->tag_lock);
  free(c);
}

int channel_send(channel *c, int item) {
  pthread_mutex_lock(&c->lock);
  while (c->count == CAPACITY && !c->closed)
    pthread_cond_wait(&c->writable, &c->lock);
  if (c->closed) {
    pthread_mutex_unlock(&c->lock);
    return -1;
  }
  c->items[(c->head + c->count++) % CAPACITY] = item;
  pthread_cond_signal(&c->readable);
  pthread_mutex_unlock(&c->lock);
  return 0;
}

int channel_receive(channel *c) {
  int item = -1;
  pthread_mutex_lock(&c->lock);
  while (c->count == 0 && !c->closed)
    pthread_cond_wait(&c->readable, &c->lock);
  if (c->count > 0) {
    item = c->items[c->head];
    c->head = (c->head + 1) % CAPACITY;
    c->count--;
    pthread_cond_signal(&c->writable);
  }
  pthread_mutex_unlock(&c->lock);
  return item;
}

int channel_close(channel *c) {
  if (c->closed) {
    return -1;
  }
  c->closed = 1;
  pthread_cond_broadcast(&c->readable);
  pthread_cond_broadcast(&c->writable);
  return 0;
}

int channel_is_closed(channel *c) {
  return c->closed;
}

int channel_length(channel *c) {
  pthread_mutex_lock(&c->lock);
  int count = c->count;
  pthread_mutex_unlock(&c->lock);
  return count;
}

int channel_swap_tag(channel *c, int tag) {
  pthread_mutex_lock(&c->tag_lock);
  int old = c->tag;
  c->tag = tag;
  pthread_mutex_unlock(&c->tag_lock);
  return old;
}
