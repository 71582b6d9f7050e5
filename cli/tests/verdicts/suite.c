// The tests of a small suite, chosen by the first argument or else by the program's name.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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
int main(int argc, char **argv) {
  const char *is = argc > 1 ? argv[1] : argv[0];
  pthread_t t;
  if (strstr(is, "alone")) return 0;
  if (strstr(is, "skips")) return 77;
  if (strstr(is, "placed") && (access("data", R_OK) || !getenv("GREETING"))) {
    puts("no data");
    return 1;
  }
  int loses = strstr(is, "loses") != NULL, churns = strstr(is, "churns") != NULL;
  pthread_create(&t, 0, loses ? add : churns ? churn : strstr(is, "hangs") ? hang : finish, 0);
  if (loses) add(0);
  if (churns) churn(0);
  if (strstr(is, "sleeps") || strstr(is, "loses-late")) usleep(50000);
  if (strstr(is, "sleeps")) assert(done);
  pthread_join(t, 0);
  assert(!loses || count == 2);
}
