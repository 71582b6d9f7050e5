// Without options the archive makes only the system calls of a mutex and a clock: under a filter that it does not see and that kills for the
// others, a program ends well that waits, writes under a lock, gives up and revokes.
// stats: silent
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include "hooks.h"
static volatile int held, flag;
static void *body(void *unused) {
  FRAME;
  ACQUIRE(0, X, 2);
  raise_flag(&held);
  while (!flag) {
  }
  RELEASE(0, 2);
  return unused;
}
#define ALLOW(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
static void forbid(void) {
  struct sock_filter code[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      ALLOW(futex), ALLOW(clock_gettime),
      // The program's own.
      ALLOW(clock_nanosleep), ALLOW(sched_yield), ALLOW(writev), ALLOW(rt_sigprocmask), ALLOW(madvise), ALLOW(exit), ALLOW(exit_group),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
  };
  struct sock_fprog program = {sizeof code / sizeof *code, code};
  int (*unseen_prctl)(int, ...) = dlsym(dlopen("libc.so.6", RTLD_NOW), "prctl");
  CHECK(!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) && !unseen_prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program));
}
int main(int count, char **arguments) {
  if (count == 1) {
    CHECK(!unsetenv("ATOMFIX_OPTIONS"));
    char *again[] = {arguments[0], (char *)"again", 0};
    execv("/proc/self/exe", again);
    abort();
  }
  FRAME;
  pthread_t thread = start(body, 0);
  await(&held);
  forbid();
  ACQUIRE(0, X, 1);  // revokes
  CHECK(writev(1, 0, 0) == 0);
  flag = 1;
  usleep(1000);  // gives up
  finish(thread);
  return 0;
}
