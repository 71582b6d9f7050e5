#define OPERATIONS 6
#include "../client.h"
#include "stock.h"

static stock s;

static void set_up(void) {
  stock_init(&s, 10);
  stock_reserve(&s, 3);
}

static long operate(long number) {
  switch (number) {
  case 0: return stock_reserve(&s, 4);
  case 1: return stock_cancel(&s, 2);
  case 2: return stock_total(&s);
  case 3: return stock_deliver(&s, 1);
  case 4: return stock_ship(&s);
  default: return stock_reprice(&s, 5);
  }
}

static long tear_down(void) {
  return stock_deliver(&s, 0) * 100 + stock_ship(&s);
}

static void script(void) {
  set_up();
  assert(stock_cancel(&s, 4) == -1 && stock_cancel(&s, 1) == 0 && stock_total(&s) == 10);
  assert(stock_deliver(&s, 0) == 8 && stock_ship(&s) == 2);
  tear_down();
}
