// While a thread has a stream locked, its pointers need not fit together, as when glibc sets up the buffer. Another reader waits for that lock.
// stats: none
#include "hooks.h"
static FILE *stream;
static volatile int reader;
static void *body(void *unused) {
  FRAME;
  char line[8];
  ACQUIRE(0, X, 1);
  raise_number(&reader);
  CHECK(fgets(line, sizeof line, stream) && !strcmp(line, "a\n"));
  RELEASE(0, 1);
  return unused;
}
int main(void) {
  static char text[] = "a\n";
  CHECK((stream = fmemopen(text, 2, "r")));
  flockfile(stream);
  stream->_IO_read_end = text;
  pthread_t thread = start(body, 0);
  await_asleep(&reader);
  stream->_IO_read_end = 0;
  funlockfile(stream);
  finish(thread);
  return 0;
}
