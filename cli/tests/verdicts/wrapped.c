// A test that counts its calls of a function of libc, which the gate calls too.
#include <pthread.h>
#include <string.h>
static int calls;
size_t __real_strlen(const char *);
size_t __wrap_strlen(const char *text) { return calls++, __real_strlen(text); }
static void *work(void *text) { return (void *)strlen(text); }
int main(int argc, char **argv) {
  pthread_t thread;
  pthread_create(&thread, 0, work, argv[0]);
  pthread_join(thread, 0);
  return calls != 1;
}
