// Two threads each have glibc do some work on a thread of its own, and then count. With a second argument the count is lost.
#define _GNU_SOURCE
#include <aio.h>
#include <assert.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

static _Atomic int count;
static char **words;

static void resolve(void) {
  struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
  struct gaicb request = {"127.0.0.1", "80", &hints}, *list = &request;
  getaddrinfo_a(GAI_NOWAIT, &list, 1, 0);
  while (gai_error(&request) == EAI_INPROGRESS) gai_suspend((const struct gaicb *const *)&list, 1, &(struct timespec){5});
  assert(request.ar_result->ai_family == AF_INET);
  freeaddrinfo(request.ar_result);
}

struct notice { int value; sem_t done; };

static void notify(union sigval given) {
  struct notice *notice = given.sival_ptr;
  notice->value++, sem_post(&notice->done);
}

static void fetch(const char *way) {
  int ends[2];
  char byte = 0;
  struct notice notice = {1};
  pipe(ends), sem_init(&notice.done, 0, 0);
  struct aiocb request = {.aio_fildes = ends[0], .aio_buf = &byte, .aio_nbytes = 1, .aio_sigevent.sigev_notify = SIGEV_NONE};
  int notifies = !strcmp(way, "notify");
  if (notifies) request.aio_sigevent = (struct sigevent){.sigev_notify = SIGEV_THREAD, .sigev_notify_function = notify, .sigev_value.sival_ptr = &notice};
  aio_read(&request), write(ends[1], "x", 1);
  if (notifies) sem_wait(&notice.done);
  while (aio_error(&request) == EINPROGRESS)
    if (!strcmp(way, "suspend")) aio_suspend(&(const struct aiocb *){&request}, 1, 0);
  assert(aio_return(&request) == 1 && byte == 'x' && notice.value == 1 + notifies);
}

static void *work(void *unused) {
  timer_t timer;
  if (!strcmp(words[1], "timer")) timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_notify = SIGEV_THREAD, .sigev_notify_function = notify}, &timer);
  else if (!strcmp(words[1], "resolve")) resolve();
  else fetch(words[1]);
  if (words[2]) count = count + 1;
  else count++;
  return unused;
}

int main(int argc, char **argv) {
  pthread_t other;
  words = argv;
  pthread_create(&other, 0, work, 0), work(0), pthread_join(other, 0);
  assert(count == 2);
}
