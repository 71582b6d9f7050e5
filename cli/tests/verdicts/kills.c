// A signal to the process, which Linux gives to the initial thread unless that blocks it. Only `blocked` fails there.
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

static _Thread_local volatile sig_atomic_t taken;
static sem_t stop;

static void take(int number) { taken = number; }

static void *work(void *name) {
  if (!strcmp(name, "worker")) kill(getpid(), SIGUSR1);
  while (sem_wait(&stop)) {}
  assert(!taken);
  return 0;
}

int main(int count, char **arguments) {
  char *name = arguments[count - 1];
  pthread_t thread;
  sigset_t all;
  sigfillset(&all);
  sem_init(&stop, 0, 0);
  signal(SIGUSR1, take);
  pthread_create(&thread, 0, work, name);
  if (!strcmp(name, "blocked")) pthread_sigmask(SIG_BLOCK, &all, 0);
  if (strcmp(name, "worker")) kill(getpid(), SIGUSR1);
  assert(taken || strcmp(name, "initial"));
  sem_post(&stop);
  pthread_join(thread, 0);
}
