#define OPERATIONS 5
#include "../client.h"
#include "permits.h"

static struct permits p;

static void set_up(void) {
  permits_init(&p, 2);
}

static long operate(long number) {
  switch (number) {
  case 0: return permits_acquire(&p);
  case 1: return permits_release(&p), 0;
  case 2: return permits_stop(&p), 0;
  case 3: return permits_available(&p);
  case 4: return permits_granted(&p);
  // Only the script runs the rest.
  default: return number = permits_acquire(&p), permits_release(&p), number;
  }
}

static long tear_down(void) {
  return permits_available(&p) * 10 + permits_granted(&p);
}

static void script(void) {
  set_up();
  assert(permits_acquire(&p) == 1 && permits_acquire(&p) == 0 && permits_granted(&p) == 2);
  pthread_t one = start(0), other = start(0);
  permits_release(&p);
  permits_release(&p);
  assert(finish(one) >= 0 && finish(other) >= 0);
  one = start(5);
  permits_release(&p);
  assert(operate(5) == 0 && finish(one) == 0);
  permits_stop(&p);
  assert(permits_acquire(&p) == -1);
  tear_down();
}
