/* What the loads share. Each exits with 0 only if every result was right. */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { THREADS = 4 };

#define CHECK(condition) ((condition) ? (void)0 : (fprintf(stderr, "%s:%d: wrong: %s\n", __FILE__, __LINE__, #condition), _exit(1)))

/* Runs `body` in THREADS threads, with the number of each as its argument. */
static void in_threads(void *(*body)(void *)) {
  pthread_t threads[THREADS];
  for (long i = 0; i < THREADS; i++) CHECK(pthread_create(&threads[i], NULL, body, (void *)i) == 0);
  for (long i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
}
