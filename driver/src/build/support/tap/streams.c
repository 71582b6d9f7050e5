// Connections. The server gets a stand-in, and atomfix gets the far end of that and the real connection.

// Connects a socket to a new one, and returns that.
static int far_end(int near, Address like) {
  Address own = loopback(like);
  int door = socket(own.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0), far = -1;
  if (!NEXT(bind)(door, &own.any, own.length) && !listen(door, 1)) {
    own = address(NEXT(getsockname), door);
    if (!NEXT(connect)(near, &own.any, own.length) || errno == EINPROGRESS) far = TEMP_FAILURE_RETRY(NEXT(accept4)(door, NULL, NULL, SOCK_CLOEXEC));
  }
  return close(door), far;
}

// Gives a stand-in the options that a connection inherits from its listener.
static void inherit(int near, int real) {
  static const int options[][2] = {
    {SOL_SOCKET, SO_KEEPALIVE}, {SOL_SOCKET, SO_LINGER}, {SOL_SOCKET, SO_OOBINLINE}, {SOL_SOCKET, SO_PASSCRED}, {SOL_SOCKET, SO_PRIORITY},
    {SOL_SOCKET, SO_RCVBUF}, {SOL_SOCKET, SO_SNDBUF}, {SOL_SOCKET, SO_RCVLOWAT}, {SOL_SOCKET, SO_RCVTIMEO}, {SOL_SOCKET, SO_SNDTIMEO},
    {SOL_SOCKET, SO_REUSEADDR}, {SOL_SOCKET, SO_REUSEPORT}, {IPPROTO_IP, IP_TOS}, {IPPROTO_IP, IP_TTL}, {IPPROTO_TCP, TCP_NODELAY},
    {IPPROTO_TCP, TCP_CORK}, {IPPROTO_TCP, TCP_KEEPIDLE}, {IPPROTO_TCP, TCP_KEEPINTVL}, {IPPROTO_TCP, TCP_KEEPCNT},
    {IPPROTO_TCP, TCP_USER_TIMEOUT}};
  for (size_t n = 0; n < sizeof options / sizeof *options; n++) {
    int level = options[n][0], name = options[n][1], wanted[4] = {0}, own[4] = {0};
    socklen_t length = sizeof wanted;
    if (NEXT(getsockopt)(real, level, name, wanted, &length) || NEXT(getsockopt)(near, level, name, own, &length) || !memcmp(wanted, own, length)) continue;
    // The kernel doubles these.
    if (level == SOL_SOCKET && (name == SO_RCVBUF || name == SO_SNDBUF)) wanted[0] /= 2;
    setsockopt(near, level, name, wanted, length);
  }
}

int accept4(int listener, __SOCKADDR_ARG from, socklen_t *length, int flags) {
  int real = NEXT(accept4)(listener, from, length, flags), error = errno;
  if (real < 0 || !is_tapped(real, SOCK_STREAM)) return real;
  Address local = address(getsockname, real), peer = address(getpeername, real);
  // The client of a Unix socket has no name.
  if (local.any.sa_family == AF_UNIX ? (pid_t)option(real, SO_PEERCRED) == getpid() : is_own(peer, SOCK_STREAM)) return real;
  int ends[] = {-1, -1};
  if (local.any.sa_family == AF_UNIX) socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0, ends);
  else ends[0] = socket(local.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | flags, 0), ends[1] = far_end(ends[0], local);
  int near = ends[0], far = ends[1];
  if (far >= 0) inherit(near, real), stand_in(near, real, peer);
  if (lineage.length) tell('W', local, peer, &(struct msghdr){.msg_iov = &(struct iovec){lineage.steps, lineage.length}, .msg_iovlen = 1}, lineage.length, -1, -1);
  if (far >= 0 && tell('A', local, peer, NULL, 0, far, real)) dup3(near, real, flags & O_CLOEXEC);
  return close(near), close(far), errno = error, real;
}

int accept(int listener, __SOCKADDR_ARG from, socklen_t *length) { return accept4(listener, from, length, 0); }

// The server's own socket becomes the stand-in, since it may be in an `epoll` set already.
static int connect_stream(int near, Address peer) {
  Address from = address(getsockname, near);
  if (address(getpeername, near).length || peer.any.sa_family != from.any.sa_family || is_own(peer, SOCK_STREAM))
    return NEXT(connect)(near, &peer.any, peer.length);
  int real = server.mode == RECORDING ? socket(peer.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
  // The peer sees the host address that the server has chosen.
  if (real >= 0 && from.any.sa_family != AF_UNIX) from.v4.sin_port = 0, NEXT(bind)(real, &from.any, from.length);
  int far = real < 0 || !NEXT(connect)(real, &peer.any, peer.length) ? far_end(near, peer) : -1, error = errno;
  if (far >= 0) stand_in(near, real < 0 ? near : real, real < 0 ? peer : address(getpeername, real));
  if (far >= 0) tell('C', peer, peer, NULL, 0, far, real);
  return close(real), close(far), errno = error, far < 0 ? -1 : 0;
}
