#define OPERATIONS 5
#include "../client.h"
#include "histogram.h"

static Histogram *h;

static void set_up(void) {
  h = new Histogram;
  h->record(4);
}

static long operate(long number) {
  switch (number) {
  case 0: return h->record(12);
  case 1: return h->mean();
  case 2: return h->reset();
  case 3: return h->bucket(1);
  default: return h->setLimit(5), 0;
  }
}

static long tear_down(void) {
  long state = h->mean() * 10 + h->bucket(1);
  delete h;
  return state;
}

static void script(void) {
  set_up();
  assert(!h->record(-1) && h->record(16) && h->mean() == 10 && h->bucket(1) == 1);
  assert(h->reset() == 2 && h->mean() == 0);
  tear_down();
}
