#include <assert.h>
#include <pthread.h>

#include "stock.h"

static stock s;

static void *work(void *unused) {
  stock_cancel(&s, 3);
  return unused;
}

int main(void) {
  pthread_t thread;
  stock_init(&s, 10);
  stock_reserve(&s, 3);
  pthread_create(&thread, NULL, work, NULL);
  stock_reserve(&s, 2);
  pthread_join(thread, NULL);
  assert(stock_ship(&s) == 2);
  return 0;
}
