// Races that come only after a timer, which an idle machine does not reach. The first letter of the argument selects one.
#include <pthread.h>
#include <unistd.h>

static int stop;
static _Atomic int turns;

static void *outlive(void *unused) {
  usleep(100000);
  turns = stop;
  return unused;
}

static void *stress(void *unused) {
  while (!stop) turns++;
  return unused;
}

int main(int count, char **arguments) {
  int stresses = *arguments[count - 1] == 's';
  pthread_t threads[4];
  for (int i = 0; i < (stresses ? 4 : 1); i++) pthread_create(threads + i, 0, stresses ? stress : outlive, 0);
  if (stresses) sleep(5);
  stop = 1;
  for (int i = 0; i < 4 && stresses; i++) pthread_join(threads[i], 0);
}
