// Writes that block halfway although the pipe was ready, in a program whose own clock stands still. The reader needs the lock.
// stats: stream=3
// options: inspect_ms=20
#include <sys/uio.h>
#include "hooks.h"
int clock_gettime(clockid_t clock, struct timespec *time) { return *time = (struct timespec){1000 + clock, 0}, 0; }
static int ends[2];
static char message[1 << 18], piece[1 << 16];
static void *receiver(void *unused) {
  FRAME;
  for (size_t left = sizeof message; left; ACQUIRE(0, X, 2), RELEASE(0, 2)) left -= (size_t)read(ends[0], piece, sizeof piece);
  return unused;
}
int main(void) {
  FRAME;
  CHECK(!pipe(ends));
  FILE *out = fdopen(ends[1], "w");
  for (int way = 0; way < 3; way++) {
    ACQUIRE(0, X, 1);
    pthread_t thread = start(receiver, 0);
    if (way == 0) CHECK(write(ends[1], message, sizeof message) == sizeof message);
    if (way == 1) CHECK(writev(ends[1], &(struct iovec){message, sizeof message}, 1) == sizeof message);
    if (way == 2) CHECK(fwrite(message, sizeof message, 1, out) == 1 && !fflush(out));
    RELEASE(0, 1);
    finish(thread);
  }
  return 0;
}
