#define OPERATIONS 5
#include "../client.h"
#include "routes.h"

static struct routes r;

static void set_up(void) {
  routes_init(&r);
  routes_add(&r, 1, 5);
  routes_add(&r, 2, 6);
}

static long operate(long number) {
  switch (number) {
  case 0: return routes_add(&r, 3, 7);
  case 1: return routes_remove(&r, 1);
  case 2: return routes_lookup(&r, 2);
  case 3: return routes_set_mtu(&r, 9000), 0;
  default: return routes_mtu(&r);
  }
}

static long tear_down(void) {
  return routes_lookup(&r, 1) * 100 + routes_lookup(&r, 2) * 10 + routes_lookup(&r, 3);
}

static void script(void) {
  set_up();
  assert(routes_add(&r, 1, 9) == -1 && routes_add(&r, 3, 7) == 0 && routes_add(&r, 4, 8) == 0 && routes_add(&r, 5, 9) == -2);
  assert(routes_remove(&r, 9) == -1 && routes_remove(&r, 2) == 6 && routes_lookup(&r, 2) == -1 && routes_lookup(&r, 4) == 8);
  tear_down();
}
