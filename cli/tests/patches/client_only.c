// The program relies on two calls of a library being atomic.
#include <assert.h>
#include <pthread.h>
#include "tickets.h"

static void *buy(void *p) {
  if (tickets_left() > 0)
    sell_ticket();
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, buy, 0);
  buy(0);
  pthread_join(t, 0);
  assert(tickets_left() == 0);
}
