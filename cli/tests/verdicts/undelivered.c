// A correct test that in rare schedules relies on a signal which the gate does not deliver. The first argument chooses its source.
#include <assert.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

static _Atomic int count, taken;

static void take(int number) { taken = number; }

static void *add(void *unused) {
  count = count + 1;
  return unused;
}

int main(int arguments, char **names) {
  pthread_t thread;
  pthread_create(&thread, 0, add, 0);
  add(0);
  pthread_join(thread, 0);
  if (count == 2) return 0;
  if (!strcmp(names[arguments - 1], "signalfd")) {
    sigset_t all;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, 0);
    kill(getpid(), SIGUSR1);
    taken = poll(&(struct pollfd){signalfd(-1, &all, 0), POLLIN, 0}, 1, 1000);
  } else {
    timer_t timer;
    signal(SIGALRM, take);
    timer_create(CLOCK_MONOTONIC, 0, &timer);
    timer_settime(timer, 0, &(struct itimerspec){{0, 0}, {0, 1000}}, 0);
  }
  sleep(1);
  assert(taken);
}
