// Without `log=` or `stats=1`, a lock that steps back writes nothing.
// stats: silent
#include "scopes.h"
static void enters(void *frame) { ACQUIRE(0, X, 2), RELEASE(0, 2); }
int main(int count, char **words) {
  FRAME;
  if (count == 1) return unsetenv("ATOMFIX_OPTIONS"), execl(words[0], words[0], "again", NULL);
  CHECK(dup2(STDERR_FILENO, STDOUT_FILENO) >= 0);
  while (!steps_back(0)) {
    ACQUIRE(0, X, 1);
    for (struct rival *other = rival(enters, frame); !other->done;) {
    }
    RELEASE(0, 1);
  }
  return 0;
}
