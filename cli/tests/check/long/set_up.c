/* A set-up that is long enough to be kept and leaves state of every kind behind. The argument picks what the threads then do with it. */
#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

static pthread_mutex_t held = PTHREAD_MUTEX_INITIALIZER, destroyed = PTHREAD_MUTEX_INITIALIZER;
static volatile int table[5000], own[2][5000], *freed, count, never;
static const char *what;

static int is(const char *name) { return !strcmp(what, name); }

static void ignore(int signal) {}

static void *idle(void *unused) { return unused; }

static void *work(void *second) {
  int me = second != NULL;
  for (int i = 0; i < 5000; i++) own[me][i] = i;
  if (is("freed") && count) return (void *)(long)*freed;
  if (is("destroyed") && count) pthread_mutex_lock(&destroyed);
  if (is("held") && me) pthread_mutex_lock(&held);
  if (is("spin") && me)
    while (!never) {}
  if (is("signal") && me) pthread_kill(pthread_self(), SIGUSR1);
  if (is("file") && me) fclose(fopen("/dev/null", "r"));
  count = count + table[1];
  return NULL;
}

int main(int arguments, char **words) {
  unsigned char before = 0, after = 0;
  what = words[1];
  signal(SIGUSR1, ignore);
  printf("set up\n");
  fflush(stdout);
  if (is("random")) getrandom(&before, 1, 0);
  freed = malloc(700);
  for (int i = 0; i < 5000; i++) table[i] += i;
  free((void *)freed);
  pthread_mutex_lock(&held);
  pthread_mutex_destroy(&destroyed);
  pthread_t other;
  for (int i = 0; i < 40 && is("threads"); i++) {
    pthread_create(&other, NULL, idle, NULL);
    pthread_join(other, NULL);
  }
  pthread_create(&other, NULL, work, &other);
  work(NULL);
  pthread_join(other, NULL);
  if (is("random") || is("late")) getrandom(&after, 1, 0);
  printf("%d %d %d\n", before, after, table[4999]);
  table[4999] = 0;
  assert(count == 2);
}
