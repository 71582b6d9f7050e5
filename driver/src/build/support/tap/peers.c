// While the test judges, no socket of the server is connected to a peer. So it does not matter which call writes to one.
//
// The sandbox hides the machine's peers, but not those that the test starts. A filter refuses the Unix sockets that this library does not
// make, such as that of `syslog` or of a child process.

// Datagram sockets that drop all they get, by family.
static Address sinks[AF_INET6 + 1];

static void open_sink(int family) {
  Address own = loopback((Address){0, {{family}}});
  struct sock_fprog nothing = {1, &(struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0)};
  int sink = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (!setsockopt(sink, SOL_SOCKET, SO_ATTACH_FILTER, &nothing, sizeof nothing) && !NEXT(bind)(sink, &own.any, own.length))
    sinks[family] = address(getsockname, sink), tell('H', own, own, NULL, 0, sink, -1);
  close(sink);
}

static void confine(void) {
  struct sock_filter rules[] = {
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 5),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[0])), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_UNIX, 0, 3),
    BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[2])), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, PF_UNIX, 1, 0),
    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EACCES),                      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
  open_sink(AF_UNIX), open_sink(AF_INET), open_sink(AF_INET6);
  if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){sizeof rules / sizeof *rules, rules}))
    perror("atomfix: cannot keep the server from its peers"), _exit(127);
}

int socket(int family, int type, int protocol) {
  return server.mode == JUDGING && family == AF_UNIX && !protocol ? unix_socket(type) : NEXT(socket)(family, type, protocol);
}

static int connect_datagrams(int own, Address peer) {
  Original *before = original(own);
  int family = peer.any.sa_family, is_peer = (family == AF_UNIX || family == AF_INET || family == AF_INET6) && !is_own(peer, SOCK_DGRAM) && !has_sent(peer);
  Address to = is_peer ? sinks[family] : peer;
  if (NEXT(connect)(own, &to.any, to.length)) return -1;
  if (before) before->cookie = 0;
  if (is_peer) stand_in(own, own, peer);
  return 0;
}

int connect(int own, __CONST_SOCKADDR_ARG to, socklen_t length) {
  if (is_tapped(own, SOCK_STREAM)) return connect_stream(own, named(to.__sockaddr__, length));
  if (server.mode == JUDGING && is_tapped(own, SOCK_DGRAM)) return connect_datagrams(own, named(to.__sockaddr__, length));
  if (server.mode == JUDGING && is_tapped(own, SOCK_SEQPACKET) && !is_own(named(to.__sockaddr__, length), SOCK_SEQPACKET)) return errno = ECONNREFUSED, -1;
  return NEXT(connect)(own, to, length);
}
