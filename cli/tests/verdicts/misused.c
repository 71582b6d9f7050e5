// Wrong calls that the C library lets pass, and right ones that look like them, chosen by the first argument.
#define _GNU_SOURCE
#include <pthread.h>
#include <string.h>
#include <unistd.h>
#define IS(text) !strcmp(name, text)
static const char *name;
static pthread_mutex_t mutex, early, checked = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP;
__attribute__((constructor)) static void lock_early(void) { pthread_mutex_lock(&early); }
static void release(pthread_mutex_t *held) { pthread_mutex_unlock(held); }
static void *work(void *unused) {
  if (IS("foreign")) release(&mutex);
  if (IS("checked")) release(&checked);
  if (IS("destroys")) pthread_mutex_destroy(&mutex);
  if (IS("alive")) pthread_mutex_lock(&mutex);
  return unused;
}
static void start(pthread_t *thread) { pthread_create(thread, 0, work, 0); }
int main(int argc, char **argv) {
  pthread_t thread;
  name = argv[1];
  release(&early);
  if (IS("unlocked")) release(&mutex);
  pthread_mutex_lock(&mutex);
  start(&thread);
  if (IS("detaches")) pthread_detach(thread);
  return IS("leaks") || IS("alive") || IS("detaches") ? usleep(1000) : pthread_join(thread, 0);
}
