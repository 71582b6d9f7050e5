/* Each request comes from a pool, and no two threads have one at the same time. The argument says how it is handed on. */
#include <pthread.h>
#include <stdlib.h>

struct request { unsigned length, status; pthread_mutex_t handler; };
struct request *take(void), *exchange(struct request **, struct request *);
void give(struct request *);

static struct request *spare;

__attribute__((noinline)) static void parse(struct request *request) {
  for (int i = 0; i < 8; i++) request->length++;
  if (request->length > 100) request->status = 413;
}

static void *work(void *way) {
  for (int i = 0; i < 40; i++) {
    struct request *request = *(char *)way == 'a' ? exchange(&spare, NULL) : NULL;
    if (!request) request = take();
    request->length = 0, request->status = 200;
    pthread_mutex_init(&request->handler, NULL), pthread_mutex_lock(&request->handler);
    parse(request);
    pthread_mutex_unlock(&request->handler), pthread_mutex_destroy(&request->handler);
    if (request->status != 200 || request->length != 8) abort();
    if (*(char *)way == 'a') request = exchange(&spare, request);
    if (request) give(request);
  }
  return NULL;
}

int main(int count, char **words) {
  pthread_t threads[4];
  for (int i = 0; i < 4; i++) pthread_create(&threads[i], NULL, work, words[1]);
  for (int i = 0; i < 4; i++) pthread_join(threads[i], NULL);
}
