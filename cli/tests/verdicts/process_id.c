// A lost update behind a loop whose length depends on the process ID, as in a random generator that is seeded with it.
#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

static volatile int state, count, signals;

static void on_signal(int signal) { signals++; }

static void *add(void *unused) {
  count = count + 1;
  return unused;
}

int main(void) {
  for (int turns = getpid() % 1000; turns--;) state++;
  signal(SIGUSR1, on_signal);
  assert(!kill(getpid(), SIGUSR1) && signals == 1);
  pthread_t thread;
  pthread_create(&thread, 0, add, 0);
  add(0);
  pthread_join(thread, 0);
  assert(count == 2);
}
