// A library that wraps its waits and frees, and with -DTEST its test. The first letter of the argument selects a bug.
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>

void flush(void), stop(void), drop(void);
int peek(void);

#ifndef TEST
static sem_t never;
static int *blocks[2];
static void os_wait(void) { sem_wait(&never); }
static void await(void) { os_wait(); }
static void os_free(void *block) { free(block); }
void flush(void) { await(); }
void stop(void) { await(); }
int peek(void) { return *blocks[0]; }
void drop(void) {
  blocks[0] = malloc(4), blocks[1] = malloc(4);
  os_free(blocks[0]);
  os_free(blocks[1]);
}
#else
static _Atomic int ran;
static int raced;
static void *work(void *unused) { return drop(), raced = ran = 1, unused; }
static void returned(void) { getenv("HOME"); }
static void races(void) { raced = 2; }
void call_both(void (*first)(void), void (*second)(void));

int main(int count, char **arguments) {
  char bug = *arguments[count - 1];
  pthread_t thread;
  pthread_create(&thread, 0, work, 0);
  if (bug == 'r') call_both(returned, races);
  if (bug == 'a' && ran) flush();
  if (bug == 'b' && ran) flush();
  if (bug == 's' && ran) stop();
  if (bug == 'u' && ran) peek();
  pthread_join(thread, 0);
}
#endif
