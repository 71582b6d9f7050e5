// Calls that return at once, although their descriptor never gets ready.
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#define FAILS(call, error) assert(call == -1 && errno == error)
static void *work(void *unused) {
  int ends[2], sockets[2];
  char byte = 0;
  struct epoll_event event;
  assert(!pipe(ends) && !socketpair(AF_UNIX, SOCK_STREAM, 0, sockets));
  FAILS(read(-1, &byte, 1), EBADF);
  FAILS(write(-1, &byte, 1), EBADF);
  FAILS(read(ends[1], &byte, 1), EBADF);
  FAILS(write(ends[0], &byte, 1), EBADF);
  FAILS(recv(ends[0], &byte, 1, 0), ENOTSOCK);
  FAILS(accept(sockets[0], 0, 0), EINVAL);
  FAILS(accept(socket(AF_INET, SOCK_DGRAM, 0), 0, 0), EOPNOTSUPP);
  FAILS(read(eventfd(0, 0), &byte, 1), EINVAL);
  FAILS(epoll_wait(-1, &event, 1, -1), EBADF);
  FAILS(epoll_wait(ends[0], &event, 1, -1), EINVAL);
  FAILS(epoll_wait(epoll_create1(0), &event, 0, -1), EINVAL);
  assert(read(ends[0], &byte, 0) == 0);
  return unused;
}
int main(void) {
  pthread_t thread;
  pthread_create(&thread, 0, work, 0);
  return pthread_join(thread, 0);
}
