#define OPERATIONS 5
#include "../client.h"
#include "blob.h"

static blob *b;

static void set_up(void) {
  b = blob_new();
  blob_ref(b);
  blob_ref(b);
}

static long operate(long number) {
  switch (number) {
  case 0: return blob_ref(b), 0;
  case 1: return blob_unref(b);
  case 2: return blob_is_shared(b);
  case 3: return blob_append(b, 3);
  default: return blob_checksum(b);
  }
}

static long tear_down(void) {
  long state = blob_checksum(b);
  while (blob_unref(b) > 0)
    state += 100;
  return state;
}

static void script(void) {
  set_up();
  assert(blob_is_shared(b) == 1 && blob_unref(b) == 2 && blob_unref(b) == 1 && blob_is_shared(b) == 0);
  tear_down();
}
