// Object locks last until the last scope of their lock closes, and keep out only conflicting accesses to the same line.
// stats: sleep=1 full=1
// options: inspect_ms=100000:off=third
#include <setjmp.h>
#include <sys/wait.h>
#include "scopes.h"
static object objects[17];
static jmp_buf back;
__attribute__((noinline)) static void callee(int jumps) {
  FRAME;
  OPEN(0, R, 2);
  TOUCH(0, &objects[1], X);
  if (jumps) longjmp(back, 1);
  CLOSE(0, 2);
}
static void *ends_inside(void *unused) {
  FRAME;
  OPEN(0, X, 3);
  TOUCH(0, objects, X);
  return unused;
}
static void forks(void *address) {
  pid_t child = fork();
  if (!child) writes(address), _exit(0);
  int status;
  CHECK(waitpid(child, &status, 0) == child && !status);
}
int main(void) {
  FRAME;
  OPEN(0, R, 1);
  TOUCH(0, objects, R);
  CHECK(passes(rival(reads, objects)) && passes(rival(writes, &objects[1])) && passes(rival(forks, objects)));
  callee(0);
  OPEN(1, U, 4);
  TOUCH(1, &objects[2], R);
  struct rival *first = rival(writes, (void *)&objects[0].b), *second = rival(reads, &objects[1]), *third = rival(reads, &objects[2]);
  CLOSE(0, 7);  // not its label
  CHECK(is_kept_out(first) && is_kept_out(second));
  CLOSE(0, 1);
  CHECK(passes(first) && passes(second) && is_kept_out(third));

  // A wait releases the objects, and the scope stays open. The 17th object releases the first.
  usleep(1);
  CHECK(passes(third));
  for (int i = 0; i < 17; i++) TOUCH(1, &objects[i], X);
  second = rival(reads, &objects[1]);
  CHECK(passes(rival(writes, objects)) && is_kept_out(second));
  __atomfix_unwind(frame);
  CHECK(passes(second));

  if (!setjmp(back)) callee(1);
  finish(start(ends_inside, 0));
  OPEN(2, X, 5);  // switched off
  TOUCH(2, objects, X);
  CHECK(passes(rival(writes, objects)) && passes(rival(writes, &objects[1])));
  return 0;
}
