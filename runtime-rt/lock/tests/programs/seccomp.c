// Locks exclude, and stuck holds end, under a filter that kills for the clock of a thread.
// The filter is installed by prctl, by syscall, or before the program starts (with sandbox=1).
// stats: none
// options: inspect_ms=10
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include "scopes.h"
#define KILL(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS)
static struct sock_filter rules[] = {
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
    KILL(clock_gettime), KILL(membarrier), KILL(gettid), KILL(getpid), KILL(tgkill), KILL(process_vm_readv), KILL(sched_getaffinity), KILL(fcntl), KILL(ppoll),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
};
static object shared;
static void acquires(void *unused) {
  FRAME;
  ACQUIRE(0, X, 1), RELEASE(0, 1), (void)unused;
}
static void confined(void) {
  FRAME;
  int ends[2];
  CHECK(!pipe(ends) && passes(rival(acquires, 0)) && passes(rival(writes, &shared)));
  ACQUIRE(0, X, 2);
  OPEN(1, X, 3), TOUCH(1, &shared, X);
  CHECK(write(ends[1], "x", 1) == 1);
  double before = now();
  CHECK(passes(rival(acquires, 0)) && passes(rival(writes, &shared)));
  CHECK(now() - before >= 0.1);  // each was kept out for five inspections
  _exit(0);
}
int main(int count, char **arguments) {
  if (count > 1) confined();
  for (int i = 0; i < 1000; i++) acquires(0), writes(&shared);
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  CHECK(!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
  for (int way = 0; way < 3; way++) {
    if (fork()) continue;
    CHECK(!(way ? syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, &filter) : prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter)));
    if (way < 2) confined();
    execle("/proc/self/exe", arguments[0], "filtered", (char *)0, (char *[]){"ATOMFIX_OPTIONS=sandbox=1:inspect_ms=10", 0});
    abort();
  }
  for (int way = 0, status; way < 3; way++) CHECK(wait(&status) > 0 && !status);
  return 0;
}
