/* What the loads of real bugs share. With SERIAL set, the threads do the same work one after the other, and no load may fail. */
#include <sys/wait.h>

#include "../load.h"

static void (*step)(long thread);
static long rounds;

static void *take_rounds(void *thread) {
  for (long round = 0; round < rounds; round++) {
    /* A thread that wakes preempts another, so calls also overlap on a machine with no idle core. */
    if ((long)thread > 0 && round % (rounds / 200 + 1) == 0) usleep(30 * (long)thread);
    step((long)thread);
  }
  return NULL;
}

/* Each of THREADS threads calls `body` so many times. */
static void repeat(void (*body)(long thread), long times) {
  step = body;
  rounds = times;
  if (!getenv("SERIAL")) {
    in_threads(take_rounds);
    return;
  }
  for (long i = 0; i < THREADS; i++) {
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, take_rounds, (void *)i) == 0);
    pthread_join(thread, NULL);
  }
}

/* For a bug of the library's first use: each thread calls `body` once, in each of so many new processes. */
static void repeat_first_use(void (*body)(long thread), long times) {
  for (long i = 0; i < times; i++) {
    pid_t child = fork();
    if (child == 0) {
      repeat(body, 1);
      _exit(0);
    }
    int status;
    CHECK(child > 0 && waitpid(child, &status, 0) == child && status == 0);
  }
}
