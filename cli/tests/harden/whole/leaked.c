/* A correct program. `serve` counts in `served` with no lock, after calls that seem to leave `settings` locked, or to unlock it for
   their caller. If that hold were believed, `settings` would be the guard of `served`, and `restart` would lack it.
   With FORGETS, `reconfigure` really lacks the mutex. */
#include <pthread.h>
#include <stdio.h>

#define CALLED __attribute__((noinline))

/* A writer keeps the mutex, and a reader only counts itself. */
struct gate { pthread_mutex_t mutex; int readers, is_written; };
static struct gate settings = {PTHREAD_MUTEX_INITIALIZER};
int level, served, has_failed;

CALLED void enter_to_read(struct gate *gate) { pthread_mutex_lock(&gate->mutex), gate->readers++, pthread_mutex_unlock(&gate->mutex); }
CALLED void enter_to_write(struct gate *gate) { pthread_mutex_lock(&gate->mutex), gate->is_written = 1; }
CALLED void leave(struct gate *gate) {
  if (gate->is_written) gate->is_written = 0, pthread_mutex_unlock(&gate->mutex);
  else pthread_mutex_lock(&gate->mutex), gate->readers--, pthread_mutex_unlock(&gate->mutex);
}

CALLED void configure(void) { enter_to_write(&settings), level++, leave(&settings); }
CALLED void reset(void) { enter_to_write(&settings), level /= 2, leave(&settings); }
CALLED void inspect(void) { enter_to_read(&settings), leave(&settings); }
CALLED void freeze(void) { puts("failed"), enter_to_write(&settings); }

CALLED void check(void) {
#if defined ON_ERROR
  if (has_failed) freeze();
#elif defined READS
  if (has_failed) inspect();
#else
  configure();
#endif
}

CALLED void serve(void) { served++, check(), served++; }
CALLED void serve_again(void) { served += 2, check(), served += 2; }
CALLED void restart(void) { served /= 2; }
#ifdef FORGETS
CALLED void reconfigure(void) { level *= 2; }
#endif

static void *work(void *unused) {
  serve(), serve_again(), restart(), configure(), reset();
#ifdef FORGETS
  reconfigure();
#endif
  return unused;
}

int main(void) {
  pthread_t worker;
  pthread_create(&worker, NULL, work, NULL);
  return pthread_join(worker, NULL);
}
