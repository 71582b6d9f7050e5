// A library's thread runs a timeout for its caller. The test does not expect it, and follows a null pointer or uses what it has freed.
#include <pthread.h>
#include <stdlib.h>
#include <time.h>
struct request {
  pthread_mutex_t mutex;
  pthread_cond_t changed;
  pthread_t timer;
  int *answer, is_done, is_closed;
};

static void *expire(void *pointer) {
  struct request *request = pointer;
  struct timespec deadline;
  clock_gettime(CLOCK_REALTIME, &deadline);
  deadline.tv_sec++;
  pthread_mutex_lock(&request->mutex);
  while (!request->is_done)
    if (pthread_cond_timedwait(&request->changed, &request->mutex, &deadline)) request->is_done = 1;
  pthread_cond_broadcast(&request->changed);
  while (!request->is_closed) pthread_cond_wait(&request->changed, &request->mutex);
  pthread_mutex_unlock(&request->mutex);
  return pointer;
}

void request_start(struct request *request) { pthread_create(&request->timer, 0, expire, request); }

int *request_finish(struct request *request, int *answer) {
  pthread_mutex_lock(&request->mutex);
  if (!request->is_done) request->answer = answer;
  request->is_done = request->is_closed = 1;
  pthread_cond_broadcast(&request->changed);
  pthread_mutex_unlock(&request->mutex);
  pthread_join(request->timer, 0);
  return request->answer;
}

int main(int count, char **arguments) {
  static struct request request = {PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER};
  static int answer;
  request_start(&request);
  int *result = request_finish(&request, &answer);
  if (count > 1 && !result) {
    int *volatile earlier = calloc(1, sizeof(int));
    free(earlier);
    result = earlier;
  }
  return *result;
}
