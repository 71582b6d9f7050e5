// `known` is suppressed, and comes first. What `other` then does through the same helpers is not. The first argument chooses that.
#include <pthread.h>
#include <string.h>
#define IS(text) !strcmp(name, text)
#define FOUR(one) one one one one
static const char *name;
static pthread_mutex_t mutex;
static pthread_barrier_t barrier;
static int hits, total, last, table[64];
static void add(int *counter) { ++*counter; }
static void release(void) { pthread_mutex_unlock(&mutex); }
static void known(void) {
  int *next = table;
  add(&hits);
  if (IS("many")) { FOUR(FOUR(FOUR(*next++ = 1;))) }
  release();
}
static void other(void) {
  if (IS("adds")) add(&total);
  if (IS("many")) last = 1;
  if (IS("unlocks")) release();
}
static void *work(void *unused) {
  known();
  pthread_barrier_wait(&barrier);
  other();
  return unused;
}
int main(int argc, char **argv) {
  pthread_t thread;
  name = argv[1];
  pthread_barrier_init(&barrier, 0, 2);
  pthread_create(&thread, 0, work, 0);
  work(0);
  return pthread_join(thread, 0);
}
