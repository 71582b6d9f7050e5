/* A bug that is repaired by the mechanism that -D names. With an argument, its functions work on read-only, copied, shared and forked memory. */
#include <assert.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

struct range { pthread_mutex_t mutex; long low, high; };

#if defined(TAKEN)
__attribute__((noinline)) void change(struct range *range) {
  pthread_mutex_lock(&range->mutex);
  range->low += 1;
  range->high += 1;
  pthread_mutex_unlock(&range->mutex);
}
#elif defined(KEPT)
__attribute__((noinline)) void change(struct range *range) {
  pthread_mutex_lock(&range->mutex);
  long high = range->high;
  pthread_mutex_unlock(&range->mutex);
  pthread_mutex_lock(&range->mutex);
  range->high = high + 1;
  pthread_mutex_unlock(&range->mutex);
}
#else
__attribute__((noinline)) void change(struct range *range) { range->high += 1; }
#endif

__attribute__((noinline)) long width(const struct range *range) {
  long low = range->low;
  return range->high - low;
}

static void *changes(void *range) {
  change(range);
  return NULL;
}

static int unit_test(void) {
  struct range *range = calloc(1, sizeof *range);
  pthread_t thread;
  pthread_create(&thread, NULL, changes, range);
#ifdef TAKEN
  assert(width(range) == 0);
  pthread_join(thread, NULL);
#else
  change(range);
  pthread_join(thread, NULL);
  assert(width(range) == 2);
#endif
  return 0;
}

static const struct range CONSTANT = {PTHREAD_MUTEX_INITIALIZER, 0, 80};
const struct range *configured = &CONSTANT;

static struct range *mapped(int flags) {
  struct range *range = mmap(NULL, sizeof *range, PROT_READ | PROT_WRITE, flags | MAP_ANONYMOUS, -1, 0);
  pthread_mutexattr_t kind;
  pthread_mutexattr_init(&kind);
  pthread_mutexattr_setpshared(&kind, flags == MAP_SHARED);
  pthread_mutex_init(&range->mutex, &kind);
  change(range);
  return range;
}

/* Reads so often that a wait at each read would outlast the test. */
static void report(const char *what, const struct range *range) {
  struct range before;
  memcpy(&before, range, sizeof before);
  long sum = 0;
  for (int row = 0; row < 5000; row++) sum += width(((const struct range *volatile[]){range})[0]);
  printf("%s: %s, %ld\n", what, memcmp(&before, range, sizeof before) ? "changed" : "unchanged", sum);
}

static sem_t frozen, reported;
static void *freezes(void *range) {
  pthread_mutex_lock(&((struct range *)range)->mutex);
  sem_post(&frozen);
  sem_wait(&reported);
  pthread_mutex_unlock(&((struct range *)range)->mutex);
  return NULL;
}

static int succeeds(pid_t child) {
  int status;
  return waitpid(child, &status, 0) == child && status == 0;
}

int main(int argc, char **argv) {
  if (argc == 1) return unit_test();
  setvbuf(stdout, NULL, _IONBF, 0);
  report("constant", configured);
  struct range *sealed = mapped(MAP_PRIVATE), *live = mapped(MAP_PRIVATE), *shared = mapped(MAP_SHARED), copy = *live;
  mprotect(sealed, sizeof *sealed, PROT_READ);
  report("sealed", sealed);
  change(&copy);
  report("copied", &copy);

  pthread_t thread;
  sem_init(&frozen, 0, 0);
  sem_init(&reported, 0, 0);
  pthread_create(&thread, NULL, freezes, live);
  sem_wait(&frozen);
  pid_t child = fork();
  if (!child) report("forked while locked", live), _exit(0);
  assert(succeeds(child));
  copy = *live;
  report("locked", live);
  report("copied while locked", &copy);
  sem_post(&reported);
  pthread_join(thread, NULL);

  pthread_mutex_lock(&shared->mutex);
  if (!(child = fork())) mprotect(shared, sizeof *shared, PROT_READ), report("shared and locked", shared), _exit(0);
  assert(succeeds(child));
  pthread_mutex_unlock(&shared->mutex);
  if (!(child = fork())) change(shared), _exit(0);
  assert(succeeds(child));
  change(shared);
  report("shared", shared);
}
