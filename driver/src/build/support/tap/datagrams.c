// Datagrams. atomfix is told of each, and while the test judges it is the only one to get them.

// While the test judges: those who have sent to the server, and so are its clients.
enum { SENDERS = 1024 };
static Address senders[SENDERS];
static _Atomic unsigned senders_seen;

static int has_sent(Address peer) {
  for (unsigned n = 0; n < MIN(senders_seen, SENDERS); n++)
    if (!memcmp(senders[n].room, peer.room, sizeof peer.room)) return 1;
  return 0;
}

// Whether it is one between the server and another process.
static int datagram(char kind, int socket, const struct msghdr *message, size_t length) {
  Address peer = message->msg_name ? named(message->msg_name, message->msg_namelen) : address(getpeername, socket);
  Address local = address(getsockname, socket);
  if ((peer.length <= 2 && local.length <= 2) || is_own(peer, SOCK_DGRAM)) return 0;
  if (kind == 'R' && server.mode == JUDGING && !has_sent(peer)) senders[senders_seen++ % SENDERS] = peer;
  return tell(kind, local, peer, message, length, socket, -1), 1;
}

ssize_t sendmsg(int socket, const struct msghdr *message, int flags) {
  size_t length = 0;
  if (!is_tapped(socket, SOCK_DGRAM)) return NEXT(sendmsg)(socket, message, flags);
  for (size_t n = 0; n < message->msg_iovlen; n++) length += message->msg_iov[n].iov_len;
  return datagram('T', socket, message, length) && server.mode == JUDGING ? length : NEXT(sendmsg)(socket, message, flags);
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

ssize_t send(int socket, const void *bytes, size_t size, int flags) { return sendto(socket, bytes, size, flags, NULL, 0); }
ssize_t recv(int socket, void *bytes, size_t size, int flags) { return recvfrom(socket, bytes, size, flags, NULL, NULL); }

ssize_t write(int to, const void *bytes, size_t size) { return is_tapped(to, SOCK_DGRAM) ? send(to, bytes, size, 0) : NEXT(write)(to, bytes, size); }
ssize_t read(int from, void *bytes, size_t size) { return size && is_tapped(from, SOCK_DGRAM) ? recv(from, bytes, size, 0) : NEXT(read)(from, bytes, size); }

ssize_t writev(int to, const struct iovec *pieces, int count) {
  return count > 0 && is_tapped(to, SOCK_DGRAM) ? sendmsg(to, &(struct msghdr){0, 0, (void *)pieces, count}, 0) : NEXT(writev)(to, pieces, count);
}

ssize_t readv(int from, const struct iovec *pieces, int count) {
  return count > 0 && is_tapped(from, SOCK_DGRAM) ? recvmsg(from, &(struct msghdr){0, 0, (void *)pieces, count}, 0) : NEXT(readv)(from, pieces, count);
}

// The forms of `_FORTIFY_SOURCE`.
_Noreturn void __chk_fail(void);
static size_t checked(size_t size, size_t room) { return size <= room ? size : (__chk_fail(), 0); }

ssize_t __read_chk(int from, void *bytes, size_t size, size_t room) { return read(from, bytes, checked(size, room)); }
ssize_t __recv_chk(int socket, void *bytes, size_t size, size_t room, int flags) { return recv(socket, bytes, checked(size, room), flags); }

ssize_t __recvfrom_chk(int socket, void *bytes, size_t size, size_t room, int flags, __SOCKADDR_ARG from, socklen_t *length) {
  return recvfrom(socket, bytes, checked(size, room), flags, from, length);
}
