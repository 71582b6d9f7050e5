// In a program with libraries, a holder that keeps sleeping unseen makes its lock step back. No file is opened for that, which would take a
// descriptor: a filter that the runtime does not see kills for it.
// stats: timeout>=0
// options: inspect_ms=200
#include <dlfcn.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include "scopes.h"
static object thing;
static void enters(void *by_object) {
  FRAME;
  if (by_object) writes(&thing);
  else ACQUIRE(0, X, 2), RELEASE(0, 2);
}
int main(void) {
  FRAME;
  struct sock_filter rules[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat, 0, 1),
                                BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
  struct sock_fprog filter = {4, rules};
  int (*unseen_prctl)(int, ...) = dlsym(dlopen("libc.so.6", RTLD_NOW), "prctl");
  CHECK(!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) && !unseen_prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter));
  for (long by_object = 0; by_object < 2; by_object++)
    while (!steps_back(by_object)) {
      if (by_object) OPEN(1, X, 1), TOUCH(1, &thing, X);
      else ACQUIRE(0, X, 1);
      struct rival *other = rival(enters, (void *)by_object);
      doze(30);
      if (by_object) CLOSE(1, 1);
      else RELEASE(0, 1);
      CHECK(passes(other));
    }
  return 0;
}
