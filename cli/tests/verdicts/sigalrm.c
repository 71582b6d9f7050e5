// Tests that rely on SIGALRM, chosen by the first argument. Only "loses" has a bug.
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

static atomic_int rung, toggled, ended;
static sem_t done;
static const char *name;

static int is(const char *other) { return !strcmp(name, other); }

static void ring(int number) { rung = number; }

static void *work(void *unused) {
  if (is("sleeps") || is("pauses")) assert(sem_wait(&done) == 0);
  else if (is("watchdog")) usleep(1500);
  else
    while (!rung) {
      atomic_fetch_xor(&toggled, 1);
      if (is("polls")) usleep(1000);
    }
  if (is("loses")) ended = ended + 1;
  else ended++;
  return unused;
}

int main(int count, char **arguments) {
  pthread_t threads[2];
  name = arguments[count - 1];
  sem_init(&done, 0, 0);
  signal(SIGALRM, ring);
  ualarm(2000, 0);
  for (int i = 0; i < 2; i++) pthread_create(&threads[i], 0, work, 0);
  if (is("sleeps")) assert(sleep(5) > 0);
  if (is("pauses")) pause();
  for (int i = 0; i < 2; i++) sem_post(&done);
  for (int i = 0; i < 2; i++) pthread_join(threads[i], 0);
  assert(ended == 2);
  assert(is("watchdog") ? !rung : rung);
}
