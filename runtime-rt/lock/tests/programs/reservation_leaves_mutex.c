// A reservation writes nothing into its mutex, so nothing that glibc or another hardened file writes there can end it.
// stats: none
// options: inspect_ms=100000
#include <string.h>
#include "scopes.h"
static void check(pthread_mutex_t *mutex, short *counter) {
  for (short value = 0; value < 4; value += 3) {
    FRAME;
    pthread_mutex_t before = *mutex;
    OPEN(0, X, 1);
    CHECK(!pthread_mutex_lock(mutex));
    PIN(0);
    CHECK(!pthread_mutex_unlock(mutex));
    CHECK(!memcmp(&before, mutex, sizeof before));
    *counter = value;
    struct rival *locking = rival(locks, mutex);
    CHECK(is_kept_out(locking));
    CLOSE(0, 1);
    CHECK(passes(locking));
  }
}
int main(void) {
  static pthread_mutex_t plain = PTHREAD_MUTEX_INITIALIZER, adaptive = PTHREAD_ADAPTIVE_MUTEX_INITIALIZER_NP;
  check(&plain, (short *)((char *)&plain + 22));
  check(&adaptive, &adaptive.__data.__spins);
  return 0;
}
