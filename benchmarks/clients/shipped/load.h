/* What the loads share. Each exits with 0 only if every result was right. */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { THREADS = 4 };

#define CHECK(condition) ((condition) ? (void)0 : (fprintf(stderr, "%s:%d: wrong: %s\n", __FILE__, __LINE__, #condition), _exit(1)))

/* With LIGHT in its environment, a load is so short that it serves as a test. */
#define SIZE(light, heavy) (getenv("LIGHT") ? (light) : (heavy))

/* Waits for a server that was told to end, and prints the microseconds of processor time that all its processes took. */
static inline void await_end(pid_t server) {
  int status;
  struct rusage used;
  CHECK(wait4(server, &status, 0, &used) == server && status == 0);
  printf("%ld\n", (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000 + used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

/* Runs `body` in THREADS threads, with the number of each as its argument. */
static void in_threads(void *(*body)(void *)) {
  pthread_t threads[THREADS];
  for (long i = 0; i < THREADS; i++) CHECK(pthread_create(&threads[i], NULL, body, (void *)i) == 0);
  for (long i = 0; i < THREADS; i++) pthread_join(threads[i], NULL);
}
