// Races that fail no test, chosen by the first argument. Only `plain` and `attempt` are to be reported.
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
void AnnotateHappensBefore(const char *file, int line, const volatile void *object) {}
void AnnotateHappensAfter(const char *file, int line, const volatile void *object) {}
void AnnotateBenignRaceSized(const char *file, int line, const volatile void *memory, long size, const char *why) {}
void AnnotateIgnoreWritesBegin(const char *file, int line) {}
void AnnotateIgnoreWritesEnd(const char *file, int line) {}
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static atomic_int started;
static const char *name;
int hits, seen;
#define IS(text) !strcmp(name, text)
static void count(void) { hits++; }
__attribute__((disable_sanitizer_instrumentation)) static void count_unchecked(void) { hits++; }
__attribute__((no_sanitize("thread"))) static void count_unsanitized(void) { hits++; }
static void *work(void *unused) {
  pthread_mutex_lock(&mutex);
  if (IS("ignored")) AnnotateIgnoreWritesBegin(0, 0);
  if (IS("exempt")) count_unchecked();
  else if (IS("unsanitized")) count_unsanitized();
  else count();
  if (IS("ignored")) AnnotateIgnoreWritesEnd(0, 0);
  pthread_mutex_unlock(&mutex);
  AnnotateHappensBefore(0, 0, &seen);
  pthread_mutex_lock(&mutex);
  atomic_store_explicit(&started, 1, memory_order_relaxed);
  pthread_mutex_unlock(&mutex);
  return unused;
}
int main(int argc, char **argv) {
  pthread_t t;
  name = argv[1];
  if (IS("benign")) AnnotateBenignRaceSized(0, 0, &hits, sizeof hits, "");
  pthread_create(&t, 0, work, 0);
  if (IS("ordered") || IS("attempt")) {
    if (!atomic_load_explicit(&started, memory_order_relaxed)) return pthread_join(t, 0);
    if (IS("ordered")) AnnotateHappensAfter(0, 0, &seen);
    else if (!pthread_mutex_trylock(&mutex)) return pthread_mutex_unlock(&mutex) || pthread_join(t, 0);
  }
  seen = hits;
  return pthread_join(t, 0);
}
