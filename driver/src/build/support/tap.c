// Preloaded under a server's test. It hands the server's connections to atomfix (`proxy/tap.rs`), which then relays them, and tells it of
// datagrams and signals. The driver puts `control` in front: the folder and the name of its socket.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

enum { LINE = 700, MOST_PIECES = 1020 };
static enum : char { OFF, RECORDING, JUDGING } mode;
static int line = -1;

typedef struct {
  socklen_t length;
  union { struct sockaddr any; struct sockaddr_in v4; struct sockaddr_in6 v6; char room[124]; };
} Address;

static Address named(const void *bytes, socklen_t length) {
  Address own = {length < sizeof own.room ? length : sizeof own.room};
  return memcpy(own.room, bytes, own.length), own;
}

static Address address(__typeof__(&getsockname) get, int socket) {
  Address own = {sizeof own.room};
  return get(socket, &own.any, &own.length) ? (Address){0} : own;
}

static int option(int socket, int name) {
  int value = -1;
  return getsockopt(socket, SOL_SOCKET, name, &value, &(socklen_t){sizeof value}), value;
}

static int is_tapped(int socket, int type) {
  int family = mode && option(socket, SO_TYPE) == type ? option(socket, SO_DOMAIN) : -1;
  return family == AF_UNIX || family == AF_INET || family == AF_INET6;
}

// Whether the server talks to itself.
static int is_own(Address other, int type) {
  static const char zeros[sizeof other.room];
  for (int socket = 3; socket < LINE; socket++) {
    Address own = address(getsockname, socket);
    int is_local = other.any.sa_family == AF_INET ? ntohl(other.v4.sin_addr.s_addr) >> 24 == 127 : IN6_IS_ADDR_LOOPBACK(&other.v6.sin6_addr);
    if (!own.length || option(socket, SO_TYPE) != type) continue;
    if (!memcmp(own.room, other.room, own.any.sa_family == AF_INET ? 8 : own.length) && own.length > 2) return 1;
    if (own.any.sa_family != AF_UNIX && own.v4.sin_port == other.v4.sin_port && is_local && !memcmp(own.room + 4, zeros, 24)) return 1;
  }
  return 0;
}

// Sends two numbers on a new line, and returns it once atomfix has answered.
static int ask(char kind, int first, int second, void *answer) {
  struct sockaddr_un to = {AF_UNIX};
  int folder = open(control[0], O_PATH | O_CLOEXEC), own = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0), words[] = {kind, first, second};
  snprintf(to.sun_path, sizeof to.sun_path, "/proc/self/fd/%d/%s", folder, control[1]);
  if (!NEXT(connect)(own, (void *)&to, sizeof to) && NEXT(send)(own, words, sizeof words, MSG_NOSIGNAL) > 0) TEMP_FAILURE_RETRY(read(own, answer, 1));
  return close(folder), own;
}

// Sends a kind, two addresses, the first `length` bytes of a message, and one or two descriptors.
static void tell(char kind, Address local, Address peer, const struct msghdr *data, size_t length, int first, int second) {
  struct iovec pieces[3 + (data && data->msg_iovlen <= MOST_PIECES ? data->msg_iovlen : 0)];
  pieces[0] = (struct iovec){&kind, 1}, pieces[1] = (struct iovec){&local, sizeof local}, pieces[2] = (struct iovec){&peer, sizeof peer};
  for (size_t n = 3; n < sizeof pieces / sizeof *pieces; length -= pieces[n++].iov_len)
    if ((pieces[n] = data->msg_iov[n - 3]).iov_len > length) pieces[n].iov_len = length;
  struct { size_t length; int level, type, both[2]; } rights = {CMSG_LEN((second < 0 ? 1 : 2) * sizeof(int)), SOL_SOCKET, SCM_RIGHTS, {first, second}};
  struct msghdr message = {0, 0, pieces, sizeof pieces / sizeof *pieces, &rights, sizeof rights};
  TEMP_FAILURE_RETRY(NEXT(sendmsg)(line, &message, MSG_NOSIGNAL));
}

__attribute__((constructor)) static void start(void) {
  int own = ask('S', getpid(), getpgrp(), &mode);
  if (mode) line = fcntl(own, F_DUPFD_CLOEXEC, LINE);
  close(own);
  errno = 0;
}

int kill(pid_t process, int number) {
  if (number && !mode) close(ask('K', process ? process : -getpgrp(), number, &(char){0}));
  return NEXT(kill)(process, number);
}

int killpg(pid_t group, int number) { return kill(-group, number); }

// Connects a socket to a new one, and returns that.
static int far_end(int near, Address like) {
  int family = option(near, SO_DOMAIN), door = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0), far = -1;
  Address own = {family == AF_UNIX ? sizeof(sa_family_t) : sizeof own.v6, {{family}}};
  if (family == AF_INET) own.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (family == AF_INET6) own.v6.sin6_addr = IN6_IS_ADDR_V4MAPPED(&like.v6.sin6_addr) ? (struct in6_addr){{{[10] = 255, 255, 127, 0, 0, 1}}} : in6addr_loopback;
  if (!bind(door, &own.any, own.length) && !listen(door, 1)) {
    own = address(getsockname, door);
    if (!NEXT(connect)(near, &own.any, own.length) || errno == EINPROGRESS) far = TEMP_FAILURE_RETRY(NEXT(accept4)(door, NULL, NULL, SOCK_CLOEXEC));
  }
  setsockopt(near, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  return close(door), far;
}

int accept4(int listener, __SOCKADDR_ARG from, socklen_t *length, int flags) {
  int real = NEXT(accept4)(listener, from, length, flags);
  if (real < 0 || !is_tapped(real, SOCK_STREAM)) return real;
  Address local = address(getsockname, real), peer = address(getpeername, real);
  if (local.any.sa_family == AF_UNIX ? option(real, SO_PEERCRED) == getpid() : is_own(peer, SOCK_STREAM)) return real;
  int ends[] = {-1, -1};
  // The client of a Unix socket has no name.
  if (local.any.sa_family == AF_UNIX) socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0, ends);
  else ends[0] = socket(local.any.sa_family, SOCK_STREAM | flags, 0), ends[1] = far_end(ends[0], local);
  int near = ends[0], far = ends[1];
  if (far >= 0) tell('A', local, peer, NULL, 0, far, real), dup3(near, real, flags & O_CLOEXEC);
  return close(near), close(far), real;
}

int accept(int listener, __SOCKADDR_ARG from, socklen_t *length) { return accept4(listener, from, length, 0); }

int connect(int near, __CONST_SOCKADDR_ARG to, socklen_t length) {
  if (!is_tapped(near, SOCK_STREAM) || address(getpeername, near).length) return NEXT(connect)(near, to, length);
  Address peer = named(to.__sockaddr__, length);
  if (is_own(peer, SOCK_STREAM)) return NEXT(connect)(near, to, length);
  int real = mode == RECORDING ? socket(peer.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
  int far = real < 0 || !NEXT(connect)(real, to, length) ? far_end(near, peer) : -1, error = errno;
  if (far >= 0) tell('C', peer, peer, NULL, 0, far, real);
  return close(real), close(far), errno = error, far < 0 ? -1 : 0;
}

// Whether atomfix was told of it.
static int datagram(char kind, int socket, const struct msghdr *message, size_t length) {
  Address peer = message->msg_name ? named(message->msg_name, message->msg_namelen) : address(getpeername, socket);
  Address local = address(getsockname, socket);
  if ((peer.length <= 2 && local.length <= 2) || is_own(peer, SOCK_DGRAM)) return 0;
  return tell(kind, local, peer, message, length, socket, -1), 1;
}

ssize_t sendmsg(int socket, const struct msghdr *message, int flags) {
  size_t length = 0;
  if (!is_tapped(socket, SOCK_DGRAM)) return NEXT(sendmsg)(socket, message, flags);
  for (size_t n = 0; n < message->msg_iovlen; n++) length += message->msg_iov[n].iov_len;
  return datagram('T', socket, message, length) && mode == JUDGING ? length : NEXT(sendmsg)(socket, message, flags);
}

ssize_t recvmsg(int socket, struct msghdr *message, int flags) {
  ssize_t length = NEXT(recvmsg)(socket, message, flags);
  if (length > 0 && !(flags & MSG_PEEK) && is_tapped(socket, SOCK_DGRAM)) datagram('R', socket, message, length);
  return length;
}

int sendmmsg(int socket, struct mmsghdr *all, unsigned count, int flags) {
  if (!is_tapped(socket, SOCK_DGRAM)) return NEXT(sendmmsg)(socket, all, count, flags);
  for (unsigned n = 0; n < count; n++)
    if ((int)(all[n].msg_len = sendmsg(socket, &all[n].msg_hdr, flags)) < 0) return n ? n : -1;
  return count;
}

int recvmmsg(int socket, struct mmsghdr *all, unsigned most, int flags, struct timespec *limit) {
  int count = NEXT(recvmmsg)(socket, all, most, flags, limit);
  for (int n = 0; n < count && is_tapped(socket, SOCK_DGRAM); n++) datagram('R', socket, &all[n].msg_hdr, all[n].msg_len);
  return count;
}

ssize_t sendto(int socket, const void *bytes, size_t size, int flags, __CONST_SOCKADDR_ARG to, socklen_t length) {
  return sendmsg(socket, &(struct msghdr){(void *)to.__sockaddr__, length, &(struct iovec){(void *)bytes, size}, 1}, flags);
}

ssize_t recvfrom(int socket, void *bytes, size_t size, int flags, __SOCKADDR_ARG from, socklen_t *length) {
  struct msghdr message = {from.__sockaddr__, length ? *length : 0, &(struct iovec){bytes, size}, 1};
  ssize_t result = recvmsg(socket, &message, flags);
  if (result >= 0 && length && from.__sockaddr__) *length = message.msg_namelen;
  return result;
}

ssize_t __recvfrom_chk(int socket, void *bytes, size_t size, size_t room, int flags, __SOCKADDR_ARG from, socklen_t *length) {
  return recvfrom(socket, bytes, size, flags, from, length);
}

ssize_t send(int socket, const void *bytes, size_t size, int flags) { return sendto(socket, bytes, size, flags, NULL, 0); }
ssize_t recv(int socket, void *bytes, size_t size, int flags) { return recvfrom(socket, bytes, size, flags, NULL, NULL); }
