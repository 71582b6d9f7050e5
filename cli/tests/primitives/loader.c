// The set of loaded libraries is shared state. A program that can load one is never explored completely.
// case library: 0 | 1
// case symbol: 0 | 1
// covers library: what is seen
// covers symbol: what is seen
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
static const char *is;
static int like(const char *name) { return !strcmp(is, name); }
static void *load(void *p) {
  if (like("library")) dlopen("libutil.so.1", RTLD_NOW);
  if (like("symbol")) dlopen("libcrypt.so.1", RTLD_NOW | RTLD_GLOBAL);
  return p;
}
int main(int count, char **arguments) {
  pthread_t t;
  int seen = 0;
  is = arguments[count - 1];
  pthread_create(&t, 0, load, 0);
  if (like("library")) seen = dlopen("libutil.so.1", RTLD_NOW | RTLD_NOLOAD) != 0;
  if (like("symbol")) seen = dlsym(RTLD_DEFAULT, "crypt_r") != 0;
  pthread_join(t, 0);
  printf("%d", seen);
}
