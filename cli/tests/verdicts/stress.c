// Long tests, and one whose addresses matter, chosen by the first argument. Those with `loses` in their name have a lost update.
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
static atomic_int total, beats, slots[61];
static _Thread_local int calls;
static int loses;
static sem_t ticks;
static void *add(void *unused) {
  assert(!calls++);
  if (loses) total = total + 1;
  else total++;
  return unused;
}
// Sampling skips no sem_trywait, so each schedule is too long to store.
static void *beat(void *unused) {
  for (int i = 0; i < 1100000; i++) beats++, sem_trywait(&ticks);
  return unused;
}
int main(int argc, char **argv) {
  pthread_t t[12];
  loses = strstr(argv[1], "loses") != 0;
  if (strstr(argv[1], "rounds")) {
    for (int round = 1; round <= 300; round++) {
      pthread_create(t, 0, add, 0);
      total++;
      pthread_join(*t, 0);
      assert(total == 2 * round);
    }
  } else if (strstr(argv[1], "long")) {
    sem_init(&ticks, 0, 0);
    pthread_create(t, 0, beat, 0);
    for (int i = 0; i < 1100000; i++) beats = beats + 1;
    pthread_join(*t, 0);
    assert(!loses || beats == 2200000);
  } else {
    for (int i = 0; i < 12; i++) {
      for (int probes = (unsigned long)malloc(24) / 16 % 61; probes--;) slots[probes];
      pthread_create(&t[i], 0, add, 0);
    }
    for (int i = 0; i < 12; i++) pthread_join(t[i], 0);
    assert(total == 12);
  }
}
