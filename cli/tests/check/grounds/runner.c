// A runner that forks for each of three tests. Its argument says how the second reports, and what that one does.
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int visits;

static void *visit(void *is_split) {
  pthread_mutex_lock(&mutex);
  int before = visits;
  if (is_split) pthread_mutex_unlock(&mutex), pthread_mutex_lock(&mutex);
  visits = before + 1;
  pthread_mutex_unlock(&mutex);
  return 0;
}

static int passes(void *is_split) {
  pthread_t thread;
  pthread_create(&thread, 0, visit, is_split);
  visit(is_split);
  pthread_join(thread, 0);
  return visits == 2;
}

int main(int count, char **words) {
  const char *is = words[1];
  for (int test = 1; test <= 3; test++) {
    int line[2], status;
    char report = 0, *shared = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (pipe(line)) return 2;
    if (!fork()) {
      int has_passed = test != 2 || passes(strstr(is, "loses"));
      if (test == 2 && strstr(is, "dies") && has_passed) abort();
      if (test == 2 && strstr(is, "ignored") && !has_passed) abort();
      if (test == 2 && strstr(is, "hangs") && !has_passed) for (;;) __asm__ volatile("");
      *shared = !has_passed;
      exit(write(line[1], has_passed ? "+" : "-", 1) != 1);
    }
    close(line[1]);
    if (read(line[0], &report, 1) < 0 || wait(&status) < 0) return 2;
    // Only the run that looks for a fourth fork fails.
    if (strstr(is, "late") && test == 3 && getenv("ATOMFIX_CHILD") && atoi(getenv("ATOMFIX_CHILD")) == 4) return 1;
    if (strstr(is, "pipe") && report != '+') return 1;
    if (strstr(is, "memory") && *shared) return 1;
    if (strstr(is, "dies") && test == 2 && WTERMSIG(status) != SIGABRT) return 1;
  }
}
