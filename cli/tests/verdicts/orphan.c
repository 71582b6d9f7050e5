// A child process holds a lock on a file until the test ends it. A failing schedule does not get that far.
#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

static _Atomic int count;

static void *add(void *unused) {
  count = count + 1;
  return unused;
}

int main(void) {
  assert(!flock(open("orphan.c", O_RDONLY), LOCK_EX | LOCK_NB));
  pid_t server = fork();
  if (!server) _exit(sleep(60));
  pthread_t thread;
  pthread_create(&thread, 0, add, 0);
  add(0);
  pthread_join(thread, 0);
  assert(count == 2);
  kill(server, SIGKILL);
  wait(0);
}
