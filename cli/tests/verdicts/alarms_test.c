// Tests of alarms.c, chosen by the first argument. Each also relies on a sleep.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
void alarms_open(void), alarms_close(void);
int *alarms_set(int), alarms_cancel(int *), alarms_disarm(int *);

static _Atomic int is_finished;
static void *finish(void *unused) {
  is_finished = 1;
  return unused;
}

int main(int argc, char **argv) {
  alarms_open();
  if (!strcmp(argv[1], "closes")) { // The library misses the signal of its close.
    alarms_set(1);
    sleep(2);
    alarms_close();
    return 0;
  }
  int *alarm = alarms_set(1);
  if (!strcmp(argv[1], "cancels")) { // The library uses what it has freed.
    alarms_cancel(alarm);
  } else { // The test goes on after a failed check, and frees what it must not.
    if (!alarms_disarm(alarm)) puts("check failed");
    free(alarm);
  }
  // A systematic search breaks this assumption first.
  pthread_t thread;
  pthread_create(&thread, 0, finish, 0);
  usleep(100000);
  assert(is_finished);
  return pthread_join(thread, 0);
}
