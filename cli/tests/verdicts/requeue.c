// A correct wake-up by a futex operation that the model lacks.
#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Atomic int flag, other;

static void *await_flag(void *unused) {
  while (!flag) syscall(SYS_futex, &flag, FUTEX_WAIT_PRIVATE, 0, 0, 0, 0);
  return unused;
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, await_flag, 0);
  flag = 1;
  syscall(SYS_futex, &flag, FUTEX_CMP_REQUEUE_PRIVATE, 1, 0, &other, 1);
  pthread_join(thread, 0);
}
