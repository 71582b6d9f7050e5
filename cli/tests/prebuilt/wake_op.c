// Qt's semaphore wakes its waiters so: one call changes a second word, and wakes those of both.
#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

static _Atomic int words[2] = {-1, -1};

static void *await(void *word) {
  while (*(_Atomic int *)word == -1) syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, -1, 0, 0, 0);
  return word;
}

int main(void) {
  pthread_t threads[2];
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, await, &words[i]);
  words[0] = 0;
  syscall(SYS_futex, words, FUTEX_WAKE_OP_PRIVATE, 1, 1, words + 1, FUTEX_OP((FUTEX_OP_ANDN | 8u), 31, FUTEX_OP_CMP_LT, 0));
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
  return words[1] != 0x7fffffff;
}
