#include <assert.h>
#include <pthread.h>
#include <stdio.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static FILE *out;
static int events;

static void start(FILE *stream) { out = stream; }
void trace_open(const char *path) { start(fopen(path, "w")); }
#ifdef SUPPLIED
/* Nothing here calls it. A stream of fopencookie may take a mutex that its owner holds around trace_event. */
void trace_attach(FILE *stream) { start(stream); }
#endif

void trace_event(void) {
  int number = events + 1;
  events = number;
  fprintf(out, "event %d\n", number);
}

static void *work(void *p) {
  trace_event();
  return p;
}

int main(void) {
  pthread_t t;
  trace_open("/dev/null");
  pthread_create(&t, 0, work, 0);
  work(0);
  pthread_join(t, 0);
  assert(events == 2);
}
