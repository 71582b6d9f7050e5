// Compares the time stamps of a file in some schedules. That fails on a real machine only with `hurries`.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static _Atomic int started;
static int file, hurries;

static void *append(void *unused) {
  started = 1;
  if (!hurries) sleep(2);
  assert(write(file, "", 1) == 1);
  return unused;
}

int main(int count, char **arguments) {
  struct stat before, after;
  pthread_t thread;
  hurries = *arguments[count - 1] == 'h';
  fstat(file = fileno(tmpfile()), &before);
  pthread_create(&thread, 0, append, 0);
  int compares = started;
  pthread_join(thread, 0);
  fstat(file, &after);
  assert(!compares || (before.st_mtime < after.st_mtime && after.st_mtime <= time(0)));
}
