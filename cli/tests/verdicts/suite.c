// The tests of a small suite, chosen by the first argument or else by the program's name.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
static int count;
static _Atomic int done;
static void *add(void *unused) {
  int seen = count;
  count = seen + 1;
  return unused;
}
static void *finish(void *unused) {
  done = 1;
  return unused;
}
static void *hang(void *unused) {
  for (volatile unsigned i = 1; i != 0; i += 2) continue;
  return unused;
}
static void *churn(void *unused) {
  for (int i = 0; i < 100; i++) done++;
  return unused;
}
// Overwrites the start of each shared mapping: all of them are the engine's.
static void *corrupt(void *bytes) {
  char line[512], mode[5], *starts[16];
  int found = 0;
  for (FILE *maps = fopen("/proc/self/maps", "r"); found < 16 && fgets(line, sizeof line, maps);)
    found += sscanf(line, "%p-%*p %4s", (void **)&starts[found], mode) == 2 && !strcmp(mode, "rw-s");
  while (found--) memset(starts[found], 0xab, (size_t)bytes);
  return 0;
}
int main(int argc, char **argv) {
  const char *is = argc > 1 ? argv[1] : argv[0];
  pthread_t t;
  if (strstr(is, "forks") && (fork() ? wait(0) < 0 : (_exit(0), 0))) return 1;
  if (strstr(is, "alone")) return 0;
  if (strstr(is, "skips")) return 77;
  if (strstr(is, "placed") && (access("data", R_OK) || !getenv("GREETING"))) {
    puts("no data");
    return 1;
  }
  if (strstr(is, "corrupts")) return pthread_create(&t, 0, corrupt, (void *)4096) || pthread_join(t, 0);
  int loses = strstr(is, "loses") != NULL, churns = strstr(is, "churns") != NULL;
  pthread_create(&t, 0, loses ? add : churns ? churn : strstr(is, "hangs") ? hang : finish, 0);
  if (loses) add(0);
  if (churns) churn(0);
  if (strstr(is, "sleeps") || strstr(is, "loses-late")) usleep(50000);
  if (strstr(is, "sleeps")) assert(done);
  pthread_join(t, 0);
  if (strstr(is, "misses")) assert(!access("missing", R_OK));
  // File time stamps are not in virtual time.
  struct stat file;
  if (strstr(is, "lingers")) assert(!sleep(30) && !stat(".", &file) && file.st_mtime <= time(0));
  // The first passes only once, and the second fails only in its second run.
  if (strstr(is, "consumes")) assert(!unlink("token"));
  if (strstr(is, "stumbles")) assert(!unlink("first") || unlink("second"));
  assert(!loses || count == 2);
  if (strstr(is, "fails-or-strays")) {
    done = 0;
    pthread_create(&t, 0, finish, 0);
    assert(done);
    corrupt((void *)8);
  }
}
