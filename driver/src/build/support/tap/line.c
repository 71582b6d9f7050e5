// The files of this folder are one library, preloaded under a server's test. It hands the server's connections to atomfix (`proxy/tap.rs`),
// which then relays them. The driver puts `control` in front: the folder and the name of its socket, and the library's path.
//
// This file keeps the line to atomfix. All descriptors are the server's to close or replace, so the line is recognized before each use.
#define _GNU_SOURCE
#include <alloca.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

// Older versions of glibc lack these.
int close_range(unsigned, unsigned, int);
void closefrom(int);

// They are looked up at the start, since `dlsym` is not safe in a signal handler or after `vfork`.
#define WRAPPED(X) \
  X(accept4); X(bind); X(close); X(closefrom); X(connect); X(dup2); X(dup3); X(execve); X(execvpe); X(fexecve); X(getpeername); \
  X(getsockname); X(getsockopt); X(kill); X(posix_spawn); X(posix_spawnp); X(read); X(readv); X(recvmmsg); X(recvmsg); X(sendmmsg); \
  X(sendmsg); X(socket); X(write); X(writev)
#define DECLARE(name) static __typeof__(&name) next_##name
#define NEXT(name) (next_##name ?: (next_##name = dlsym(RTLD_NEXT, #name)))
WRAPPED(DECLARE);

enum { LINE = 700, MOST_PIECES = 1020 };

// What atomfix has said of this process.
static struct { enum : int { OFF, RECORDING, JUDGING } mode; int number; } server;
// The way from the started process to this one: at each step, how many children the parent had forked before.
static struct { uint8_t steps[8], length, children; } lineage;
static _Atomic int line = -1;
static _Atomic uint64_t line_cookie;

typedef struct {
  socklen_t length;
  union { struct sockaddr any; struct sockaddr_in v4; struct sockaddr_in6 v6; char room[124]; };
} Address;

// A numeric option, or 0. That of `SO_COOKIE` tells a socket from all others.
static uint64_t option(int socket, int name) {
  uint64_t value = 0;
  int error = errno;
  NEXT(getsockopt)(socket, SOL_SOCKET, name, &value, &(socklen_t){sizeof value});
  return errno = error, value;
}

// The kernel takes this protocol for 0. Only such a socket passes the filter of `confine`.
static int unix_socket(int type) { return NEXT(socket)(AF_UNIX, type, PF_UNIX); }

// Sends two numbers on a new line, and returns it once atomfix has answered.
static int ask(char kind, int first, int second, void *answer, size_t size) {
  struct sockaddr_un to = {AF_UNIX};
  int folder = open(control[0], O_PATH | O_CLOEXEC), own = unix_socket(SOCK_SEQPACKET | SOCK_CLOEXEC), words[] = {kind, first, second};
  snprintf(to.sun_path, sizeof to.sun_path, "/proc/self/fd/%d/%s", folder, control[1]);
  if (!NEXT(connect)(own, (void *)&to, sizeof to) && send(own, words, sizeof words, MSG_NOSIGNAL) > 0)
    TEMP_FAILURE_RETRY(NEXT(read)(own, answer, size));
  return NEXT(close)(folder), own;
}

static int is_line(int descriptor) { return descriptor >= 0 && descriptor == line && option(descriptor, SO_COOKIE) == line_cookie; }

// Moves a descriptor out of the server's way, and makes it the line.
static int keep(int low) {
  int high = fcntl(low, F_DUPFD_CLOEXEC, MIN(LINE, getdtablesize() - 2));
  return NEXT(close)(low), line_cookie = option(high, SO_COOKIE), line = high;
}

// A server that makes its own system calls may have closed it.
static int open_line(void) {
  int own = line;
  return is_line(own) ? own : keep(ask('L', server.number, 0, &(char){0}, 1));
}

// Sends a kind, two addresses, the first `length` bytes of a message, and up to two descriptors. Whether atomfix has got it.
static int tell(char kind, Address local, Address peer, const struct msghdr *data, size_t length, int first, int second) {
  struct iovec pieces[3 + (data && data->msg_iovlen <= MOST_PIECES ? data->msg_iovlen : 0)];
  pieces[0] = (struct iovec){&kind, 1}, pieces[1] = (struct iovec){&local, sizeof local}, pieces[2] = (struct iovec){&peer, sizeof peer};
  for (size_t n = 3; n < sizeof pieces / sizeof *pieces; length -= pieces[n++].iov_len)
    if ((pieces[n] = data->msg_iov[n - 3]).iov_len > length) pieces[n].iov_len = length;
  struct { size_t length; int level, type, both[2]; } rights = {CMSG_LEN((second < 0 ? 1 : 2) * sizeof(int)), SOL_SOCKET, SCM_RIGHTS, {first, second}};
  struct msghdr message = {0, 0, pieces, sizeof pieces / sizeof *pieces, &rights, first < 0 ? 0 : sizeof rights};
  int own = open_line();
  return TEMP_FAILURE_RETRY(NEXT(sendmsg)(own, &message, MSG_NOSIGNAL)) > 0;
}

// These spare the line, since a server that drops its rights or changes its root could not open another.
int close(int descriptor) { return is_line(descriptor) ? (errno = EBADF, -1) : NEXT(close)(descriptor); }

int close_range(unsigned first, unsigned last, int flags) {
  unsigned own = line;
  if (!is_line(own) || own < first || last < own) return syscall(SYS_close_range, first, last, flags);
  return (first < own && syscall(SYS_close_range, first, own - 1, flags)) || (own < last && syscall(SYS_close_range, own + 1, last, flags)) ? -1 : 0;
}

void closefrom(int first) {
  for (int own = is_line(line) ? line : -1; first <= own; first++) close(first);
  NEXT(closefrom)(first);
}

static void vacate(int descriptor) {
  if (is_line(descriptor)) keep(descriptor);
}

int dup2(int old, int new) { return vacate(new), NEXT(dup2)(old, new); }
int dup3(int old, int new, int flags) { return vacate(new), NEXT(dup3)(old, new, flags); }
