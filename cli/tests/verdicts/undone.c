// State of the kernel that the restore driver undoes, chosen by the first argument. Each execution must find it as the first did.
#define _GNU_SOURCE
#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>
static int ends[2];
static _Atomic int turns;
static char untouched[3 << 12];
static void on_fault(int signal) { _exit(0); }
static void *sends(void *unused) {
  turns++;
  if (ends[1]) write(ends[1], "12345678", 8);
  return unused;
}
int main(int argc, char **argv) {
#define IS(name) !strcmp(argv[1], name)
  pthread_t t;
  struct epoll_event event = {EPOLLIN};
  assert(signal(SIGSEGV, on_fault) != on_fault && signal(SIGPIPE, SIG_IGN) == SIG_DFL);
  int set = epoll_create1(0);
  if (IS("pipe") || IS("closed")) pipe(ends);
  if (IS("event")) ends[0] = ends[1] = eventfd(0, 0);
  if (IS("file")) assert(read(open("undone.c", O_RDONLY), untouched + 4096, 2) == 2 && untouched[4096] == '/');
  assert(set < 20 && ends[1] < 20);
  pthread_create(&t, 0, sends, 0);
  turns++;
  if (IS("asks")) assert(!getrlimit(RLIMIT_STACK, (void *)(untouched + 4096)) && !access("undone.c", R_OK));
  if (IS("policy")) assert(!pthread_setschedparam(pthread_self(), SCHED_OTHER, &(struct sched_param){0}));
  if (IS("batch")) assert(!pthread_setschedparam(pthread_self(), SCHED_BATCH, &(struct sched_param){0}));
  if (IS("fault")) *(volatile int *)0 = 0;
  if (IS("closed")) close(ends[0]);
  else if (ends[0]) {
    epoll_ctl(set, EPOLL_CTL_ADD, ends[0], &event);
    assert(epoll_wait(set, (void *)untouched, 1, -1) == 1 && read(ends[0], untouched + 8192, 16) == 8);
  }
  return pthread_join(t, 0);
}
