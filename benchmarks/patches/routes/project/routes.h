#pragma once
// A routing table that is mostly read.
#include <pthread.h>

enum { MOST_ROUTES = 4 };

struct routes {
  pthread_rwlock_t table_lock, config_lock;
  struct { int network, port; } table[MOST_ROUTES];
  int count;
  int mtu;
};

void routes_init(struct routes *r);
int routes_add(struct routes *r, int network, int port);
int routes_remove(struct routes *r, int network);
int routes_lookup(struct routes *r, int network);
void routes_set_mtu(struct routes *r, int mtu);
int routes_mtu(struct routes *r);
