/* Each request has a mutex of its own, which is held while a handler runs. Handlers and the logger lose updates of one global. */
#include <pthread.h>
#include <stdlib.h>

#define OWN __attribute__((noinline))
struct request { pthread_mutex_t handler; long id; };
static long sequence = 1;

OWN static long after(long id) { return id * 3 % 1000003; }
OWN static long next_id(void) { return sequence = after(sequence); }
OWN void log_request(struct request *request) { request->id = next_id(); }
OWN void handle(struct request *request) { pthread_mutex_lock(&request->handler), request->id = next_id(), pthread_mutex_unlock(&request->handler); }
OWN void trace(struct request *request) { pthread_mutex_lock(&request->handler), request->id = -next_id(), pthread_mutex_unlock(&request->handler); }

static void *work(void *unused) {
  for (int i = 0; i < 12; i++) {
    struct request *request = calloc(1, sizeof *request);
    pthread_mutex_init(&request->handler, NULL);
    (i % 2 ? handle : trace)(request), log_request(request);
    pthread_mutex_destroy(&request->handler), free(request);
  }
  return unused;
}

int main(void) {
  pthread_t threads[3];
  for (int i = 0; i < 3; i++) pthread_create(&threads[i], NULL, work, NULL);
  for (int i = 0; i < 3; i++) pthread_join(threads[i], NULL);
}
