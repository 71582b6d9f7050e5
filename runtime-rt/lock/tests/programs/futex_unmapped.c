// A futex wait on memory that cannot be read is an error, and no crash.
// stats: none
#include <linux/futex.h>
#include <sys/mman.h>
#include "hooks.h"
int main(void) {
  FRAME;
  ACQUIRE(0, X, 1);
  RELEASE(0, 1);
  void *page = mmap(0, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  CHECK(syscall(SYS_futex, page, FUTEX_WAIT_PRIVATE, 0, 0, 0, 0) == -1 && errno == EFAULT);
  return 0;
}
