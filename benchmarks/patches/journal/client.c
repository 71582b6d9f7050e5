#define OPERATIONS 5
#include "../client.h"
#include "journal.h"

static struct journal j;

static void set_up(void) {
  journal_init(&j);
  journal_append(&j, 3);
}

static long operate(long number) {
  switch (number) {
  case 0: return journal_append(&j, 5);
  case 1: return journal_flush(&j);
  case 2: return journal_discard(&j);
  case 3: return journal_size(&j);
  default: return journal_rotate(&j);
  }
}

static long tear_down(void) {
  long written = journal_rotate(&j);
  return written * 100 + journal_size(&j);
}

static void script(void) {
  set_up();
  assert(journal_flush(&j) == 3 && journal_append(&j, 4) == 0 && journal_size(&j) == 7);
  assert(journal_discard(&j) == 1 && journal_size(&j) == 3 && journal_rotate(&j) == 3);
  tear_down();
}
