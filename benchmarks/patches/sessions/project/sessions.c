#include "sessions.h"

#include <pthread.h>
#include <stdlib.h>

struct session {
  struct session *next;
  int id, bytes;
};

struct sessions {
  pthread_mutex_t list_lock, id_lock;
  struct session *first;
  int last_id;
};

struct sessions *sessions_create(void) {
  struct sessions *all = calloc(1, sizeof *all);
  if (all) {
    pthread_mutex_init(&all->list_lock, NULL);
    pthread_mutex_init(&all->id_lock, NULL);
  }
  return all;
}

void sessions_destroy(struct sessions *all) {
  while (all->first)
    sessions_end(all, all->first->id);
  pthread_mutex_destroy(&all->list_lock);
  pthread_mutex_destroy(&all->id_lock);
  free(all);
}

static struct session **link_to(struct sessions *all, int id) {
  struct session **link = &all->first;
  while (*link && (*link)->id != id)
    link = &(*link)->next;
  return link;
}

int sessions_begin(struct sessions *all) {
  struct session *s = calloc(1, sizeof *s);
  if (!s)
    return -1;
  pthread_mutex_lock(&all->id_lock);
  int id = s->id = ++all->last_id;
  pthread_mutex_unlock(&all->id_lock);
  pthread_mutex_lock(&all->list_lock);
  s->next = all->first;
  all->first = s;
  pthread_mutex_unlock(&all->list_lock);
  return id;
}

int sessions_end(struct sessions *all, int id) {
  pthread_mutex_lock(&all->list_lock);
  struct session **link = link_to(all, id), *s = *link;
  if (s)
    *link = s->next;
  pthread_mutex_unlock(&all->list_lock);
  int bytes = s ? s->bytes : -1;
  free(s);
  return bytes;
}

int sessions_account(struct sessions *all, int id, int bytes) {
  pthread_mutex_lock(&all->list_lock);
  struct session *s = *link_to(all, id);
  pthread_mutex_unlock(&all->list_lock);
  if (!s) {
    return -1;
  }
  s->bytes += bytes;
  return 0;
}

int sessions_bytes(struct sessions *all, int id) {
  pthread_mutex_lock(&all->list_lock);
  struct session *s = *link_to(all, id);
  pthread_mutex_unlock(&all->list_lock);
  return s ? s->bytes : -1;
}
