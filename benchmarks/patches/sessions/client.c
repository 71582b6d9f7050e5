#define OPERATIONS 4
#include "../client.h"
#include "sessions.h"

static struct sessions *all;
static int id;

static void set_up(void) {
  all = sessions_create();
  id = sessions_begin(all);
}

static long operate(long number) {
  switch (number) {
  case 0: return sessions_begin(all);
  case 1: return sessions_end(all, id);
  case 2: return sessions_account(all, id, 3);
  default: return sessions_bytes(all, id);
  }
}

static long tear_down(void) {
  long state = sessions_bytes(all, id) * 100 + sessions_bytes(all, 2) * 10 + sessions_bytes(all, 3);
  sessions_destroy(all);
  return state;
}

static void script(void) {
  set_up();
  assert(sessions_account(all, 9, 1) == -1 && sessions_account(all, id, 4) == 0);
  assert(sessions_bytes(all, id) == 4 && sessions_bytes(all, 9) == -1 && sessions_end(all, id) == 4);
  tear_down();
}
