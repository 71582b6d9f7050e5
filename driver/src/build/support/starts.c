// Preloaded under a test's script. Each process that creates a thread leaves a file in `notes[0]` with these strings, each ended by a zero:
// its executable, its folder, its number of arguments, the arguments, and its environment.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <threads.h>
#include <unistd.h>

static char *text;
static size_t length;

// The program may change all of these before its first thread.
__attribute__((constructor)) static void copy_start(int count, char **arguments, char **variables) {
  char program[PATH_MAX] = "", folder[PATH_MAX];
  if (readlink("/proc/self/exe", program, sizeof program - 1) < 0 || !getcwd(folder, sizeof folder))
    return;
  FILE *copy = open_memstream(&text, &length);
  if (!copy)
    return;
  fprintf(copy, "%s%c%s%c%d%c", program, 0, folder, 0, count, 0);
  for (int n = 0; n < count; n++)
    fprintf(copy, "%s%c", arguments[n], 0);
  for (; *variables; variables++)
    fprintf(copy, "%s%c", *variables, 0);
  fclose(copy);
}

static void note(void) {
  static atomic_flag is_noted;
  char path[PATH_MAX];
  if (!length || atomic_flag_test_and_set(&is_noted))
    return;
  snprintf(path, sizeof path, "%s/XXXXXX", notes[0]);
  int file = mkstemp(path);
  if (write(file, text, length) != (ssize_t)length)
    unlink(path);
  close(file);
}

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*start)(void *), void *argument) {
  return note(), NEXT(pthread_create)(thread, attributes, start, argument);
}

int thrd_create(thrd_t *thread, thrd_start_t start, void *argument) { return note(), NEXT(thrd_create)(thread, start, argument); }
