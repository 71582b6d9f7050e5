#include "routes.h"

void routes_init(struct routes *r) {
  pthread_rwlock_init(&r->table_lock, NULL);
  pthread_rwlock_init(&r->config_lock, NULL);
  r->count = 0;
  r->mtu = 1500;
}

static int find(struct routes *r, int network) {
  for (int i = 0; i < r->count; i++)
    if (r->table[i].network == network)
      return i;
  return -1;
}

int routes_add(struct routes *r, int network, int port) {
  pthread_rwlock_rdlock(&r->table_lock);
  int known = find(r, network);
  if (known >= 0) {
    pthread_rwlock_unlock(&r->table_lock);
    return -1;
  }
  if (r->count == MOST_ROUTES) {
    pthread_rwlock_unlock(&r->table_lock);
    return -2;
  }
  r->table[r->count].network = network;
  r->table[r->count].port = port;
  r->count++;
  pthread_rwlock_unlock(&r->table_lock);
  return 0;
}

int routes_remove(struct routes *r, int network) {
  pthread_rwlock_rdlock(&r->table_lock);
  int at = find(r, network);
  if (at < 0) {
    pthread_rwlock_unlock(&r->table_lock);
    return -1;
  }
  int port = r->table[at].port;
  r->count--;
  r->table[at] = r->table[r->count];
  pthread_rwlock_unlock(&r->table_lock);
  return port;
}

int routes_lookup(struct routes *r, int network) {
  pthread_rwlock_rdlock(&r->table_lock);
  int at = find(r, network);
  int port = at < 0 ? -1 : r->table[at].port;
  pthread_rwlock_unlock(&r->table_lock);
  return port;
}

void routes_set_mtu(struct routes *r, int mtu) {
  pthread_rwlock_wrlock(&r->config_lock);
  r->mtu = mtu;
  pthread_rwlock_unlock(&r->config_lock);
}

int routes_mtu(struct routes *r) {
  pthread_rwlock_rdlock(&r->config_lock);
  int mtu = r->mtu;
  pthread_rwlock_unlock(&r->config_lock);
  return mtu;
}
