#define OPERATIONS 6
#include "../client.h"
#include "handles.h"

static void set_up(void) {
  handle_open(5);
}

static long operate(long number) {
  switch (number) {
  case 0: return handle_open(6);
  case 1: return handle_close(0);
  case 2: return handle_close(3);
  case 3: return handle_value(0);
  case 4: return handle_count();
  default: return handle_take_errors();
  }
}

static long tear_down(void) {
  long state = handle_count();
  for (int handle = 0; handle < 4; handle++)
    state = state * 10 + handle_close(handle);
  return state * 10 + handle_take_errors();
}

static void script(void) {
  set_up();
  assert(handle_open(0) == -2 && handle_open(6) == 1 && handle_open(7) == 2 && handle_open(8) == 3 && handle_open(9) == -1);
  assert(handle_count() == 4 && handle_close(4) == -2 && handle_close(1) == 6 && handle_close(1) == -1);
  assert(handle_count() == 3 && handle_take_errors() == 4);
  tear_down();
}
