// The mutex is taken through a table of functions. The callback's argument is read just after the unlock.
// patch: +    int reasons_copy = own->reasons;
#include <assert.h>
#include <pthread.h>

struct locking {
  int (*acquire)(pthread_mutex_t *);
  int (*release)(pthread_mutex_t *);
} locking = {pthread_mutex_lock, pthread_mutex_unlock};

static struct event {
  pthread_mutex_t mutex;
  int is_active, reasons;
  void (*callback)(int);
} event = {PTHREAD_MUTEX_INITIALIZER};

static void activate(struct event *own, int reason) {
  locking.acquire(&own->mutex);
  own->reasons = own->is_active ? own->reasons | reason : reason;
  own->is_active = 1;
  locking.release(&own->mutex);
}

static void dispatch(struct event *own) {
  locking.acquire(&own->mutex);
  if (own->is_active) {
    own->is_active = 0;
    locking.release(&own->mutex);
    own->callback(own->reasons);
    return;
  }
  locking.release(&own->mutex);
}

static int seen;
static void note(int reasons) { seen |= reasons; }

static void *run(void *p) {
  activate(&event, 2);
  return p;
}

int main(void) {
  pthread_t t;
  event.callback = note;
  activate(&event, 1);
  pthread_create(&t, 0, run, 0);
  dispatch(&event);
  pthread_join(t, 0);
  dispatch(&event);
  assert(seen == 3);
}
