#define OPERATIONS 7
#include "../client.h"
#include "quota.h"

static struct quota q;

static void set_up(void) {
  quota_init(&q, 10);
  quota_charge(&q, 2);
}

static long operate(long number) {
  switch (number) {
  case 0: return quota_charge(&q, 5);
  case 1: return quota_charge(&q, 50);
  case 2: return quota_refund(&q, 2), 0;
  case 3: return quota_shrink(&q, 6);
  case 4: return quota_left(&q);
  case 5: return quota_peak(&q);
  default: return quota_denials(&q);
  }
}

static long tear_down(void) {
  return quota_left(&q) * 1000 + quota_peak(&q) * 10 + quota_denials(&q);
}

static void script(void) {
  set_up();
  assert(quota_charge(&q, 0) == -2 && quota_charge(&q, 9) == -1 && quota_charge(&q, 3) == 0);
  assert(quota_left(&q) == 5 && quota_peak(&q) == 5 && quota_denials(&q) == 1);
  assert(quota_shrink(&q, 2) == 2 && quota_shrink(&q, 9) == 3 && quota_left(&q) == 0);
  tear_down();
}
