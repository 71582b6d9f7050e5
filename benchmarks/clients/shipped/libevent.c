/* Workers pass records through a shared buffer, and add, activate and delete events of a loop that another thread runs.
   Every record must arrive whole and once, and every activation must be answered. */
#include <event2/buffer.h>
#include <event2/event.h>
#include <event2/thread.h>
#include <semaphore.h>

#include "load.h"

enum { STEPS = 40000, RECORD = 32, BURST = 8 };

static struct event_base *base;
static struct evbuffer *queue;
static _Atomic long sum, once;

static void answer(evutil_socket_t fd, short what, void *semaphore) { sem_post(semaphore); }
static void count(evutil_socket_t fd, short what, void *unused) { once++; }
static void never(evutil_socket_t fd, short what, void *unused) { CHECK(!"a deleted timer fired"); }
static void release(const void *data, size_t length, void *unused) { free((void *)data); }

static void produce(struct evbuffer *own, int step) {
  char record[RECORD + 1];
  snprintf(record, sizeof record, "%015d %015d\n", step, step);
  switch (step % 7) {
    case 0: CHECK(evbuffer_add(queue, record, RECORD) == 0); break;
    case 1: CHECK(evbuffer_prepend(queue, record, RECORD) == 0); break;
    case 2: CHECK(evbuffer_add_printf(queue, "%s", record) == RECORD); break;
    case 3: CHECK(evbuffer_add_reference(queue, strdup(record), RECORD, release, NULL) == 0); break;
    case 4: CHECK(evbuffer_add_iovec(queue, (struct evbuffer_iovec[]){{record, 16}, {record + 16, 16}}, 2) == RECORD); break;
    case 5: CHECK(evbuffer_add(own, record, RECORD) == 0 && evbuffer_prepend_buffer(queue, own) == 0); break;
    default: CHECK(evbuffer_add(own, record, RECORD) == 0 && evbuffer_add_buffer(queue, own) == 0);
  }
}

static int number_of(const char *record) {
  CHECK(record[15] == ' ' && memcmp(record, record + 16, 15) == 0);
  return atoi(record);
}

static void consume(struct evbuffer *own, int step) {
  char record[RECORD], *line;
  CHECK(evbuffer_copyout(queue, record, RECORD) == RECORD && number_of(record) < STEPS);
  if (step % 2) CHECK(evbuffer_search(queue, "\n", 1, NULL).pos == RECORD - 1);
  if (step % 5 == 0) CHECK(evbuffer_pullup(queue, RECORD));
  switch (step % 3) {
    case 0: CHECK(evbuffer_remove(queue, record, RECORD) == RECORD); break;
    case 1: CHECK(evbuffer_remove_buffer(queue, own, RECORD) == RECORD && evbuffer_remove(own, record, RECORD) == RECORD); break;
    default: CHECK((line = evbuffer_readln(queue, NULL, EVBUFFER_EOL_LF)) && strlen(line) == RECORD - 1), memcpy(record, line, RECORD), free(line);
  }
  sum += number_of(record);
}

static void *worker(void *number) {
  sem_t answered;
  sem_init(&answered, 0, 0);
  struct evbuffer *own = evbuffer_new();
  struct event *wake = event_new(base, -1, 0, answer, &answered), *timers[BURST];
  for (int i = 0; i < BURST; i++) timers[i] = evtimer_new(base, never, NULL);
  for (int step = 0; step < STEPS; step += BURST) {
    event_active(wake, EV_READ, 0);
    CHECK(event_base_once(base, -1, EV_TIMEOUT, count, NULL, NULL) == 0);
    for (int i = 0; i < BURST; i++) produce(own, step + i), CHECK(evtimer_add(timers[i], (&(struct timeval){1000 + (step + i) % 61})) == 0);
    for (int i = 0; i < BURST; i++) consume(own, step + i), CHECK(evtimer_pending(timers[i], NULL) && evtimer_del(timers[i]) == 0);
    sem_wait(&answered);
  }
  event_active(wake, EV_READ, 0);
  sem_wait(&answered);
  event_free(wake);
  return NULL;
}

static void *dispatch(void *unused) {
  CHECK(event_base_loop(base, EVLOOP_NO_EXIT_ON_EMPTY) == 0);
  return NULL;
}

int main(void) {
  pthread_t loop;
  CHECK(evthread_use_pthreads() == 0 && (base = event_base_new()) && (queue = evbuffer_new()) && evbuffer_enable_locking(queue, NULL) == 0);
  CHECK(pthread_create(&loop, NULL, dispatch, NULL) == 0);
  in_threads(worker);
  event_base_loopbreak(base);
  pthread_join(loop, NULL);
  CHECK(evbuffer_get_length(queue) == 0 && sum == (long)THREADS * STEPS * (STEPS - 1) / 2 && once == THREADS * STEPS / BURST);
  CHECK(event_base_get_num_events(base, EVENT_BASE_COUNT_ACTIVE) == 0);
}
