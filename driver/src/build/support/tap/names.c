// The addresses of sockets. A socket that leads to atomfix is a *stand-in*, and answers the server's questions as the original would.

typedef struct {
  _Atomic uint64_t cookie;
  Address local, peer;
  struct ucred user;
} Original;

// The newest ones. They are more than a recording has events.
enum { ORIGINALS = 1 << 15 };
static Original originals[ORIGINALS];
static _Atomic unsigned originals_made;

static Address named(const void *bytes, socklen_t length) {
  Address own = {MIN(length, sizeof own.room)};
  return memcpy(own.room, bytes, own.length), own;
}

static Address address(__typeof__(&getsockname) get, int socket) {
  Address own = {sizeof own.room};
  int error = errno;
  return get(socket, &own.any, &own.length) ? (errno = error, (Address){0}) : own;
}

// One with any port, in the family of `like`. A Unix socket gets a name from the kernel.
static Address loopback(Address like) {
  int family = like.any.sa_family;
  Address own = {family == AF_UNIX ? sizeof(sa_family_t) : sizeof own.v6, {{family}}};
  if (family == AF_INET) own.v4.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (family == AF_INET6) own.v6.sin6_addr = IN6_IS_ADDR_V4MAPPED(&like.v6.sin6_addr) ? (struct in6_addr){{{[10] = 255, 255, 127, 0, 0, 1}}} : in6addr_loopback;
  return own;
}

// Null unless it is a stand-in.
static Original *original(int socket) {
  uint64_t cookie = originals_made ? option(socket, SO_COOKIE) : 0;
  for (unsigned end = originals_made, n = 1; cookie && n <= MIN(end, ORIGINALS); n++)
    if (originals[(end - n) % ORIGINALS].cookie == cookie) return &originals[(end - n) % ORIGINALS];
  return NULL;
}

static void stand_in(int near, int real, Address peer) {
  Original *own = &originals[originals_made++ % ORIGINALS];
  own->cookie = 0, own->local = address(NEXT(getsockname), real), own->peer = peer;
  NEXT(getsockopt)(real, SOL_SOCKET, SO_PEERCRED, &own->user, &(socklen_t){sizeof own->user});
  own->cookie = option(near, SO_COOKIE);
}

// The kernel still says whether the socket has such an address.
static int renamed(__typeof__(&getsockname) get, int socket, size_t field, struct sockaddr *to, socklen_t *length) {
  Original *known = original(socket);
  if (!known || get(socket, &(struct sockaddr){0}, &(socklen_t){0})) return get(socket, to, length);
  Address *own = (Address *)((char *)known + field);
  return memcpy(to, own->room, MIN(*length, own->length)), *length = own->length, 0;
}

int getsockname(int socket, __SOCKADDR_ARG to, socklen_t *length) {
  return renamed(NEXT(getsockname), socket, offsetof(Original, local), to.__sockaddr__, length);
}

int getpeername(int socket, __SOCKADDR_ARG to, socklen_t *length) {
  return renamed(NEXT(getpeername), socket, offsetof(Original, peer), to.__sockaddr__, length);
}

int getsockopt(int socket, int level, int name, void *value, socklen_t *length) {
  if (NEXT(getsockopt)(socket, level, name, value, length)) return -1;
  Original *known = level == SOL_SOCKET && name == SO_PEERCRED ? original(socket) : NULL;
  if (known) memcpy(value, &known->user, *length);
  return 0;
}

static int is_tapped(int socket, int type) {
  int family = server.mode && option(socket, SO_TYPE) == type ? option(socket, SO_DOMAIN) : -1;
  return family == AF_UNIX || family == AF_INET || family == AF_INET6;
}

// Whether the server talks to itself.
static int is_own(Address other, int type) {
  static const char zeros[sizeof other.room];
  int is_local = other.any.sa_family == AF_INET ? ntohl(other.v4.sin_addr.s_addr) >> 24 == 127 : IN6_IS_ADDR_LOOPBACK(&other.v6.sin6_addr);
  for (int socket = 3; socket < LINE; socket++) {
    Address own = address(NEXT(getsockname), socket);
    if (!own.length || option(socket, SO_TYPE) != type) continue;
    int is_same = !memcmp(own.room, other.room, own.any.sa_family == AF_INET ? 8 : own.length) && own.length > 2;
    int is_any = own.any.sa_family != AF_UNIX && own.v4.sin_port == other.v4.sin_port && is_local && !memcmp(own.room + 4, zeros, 24);
    // The kernel may give a stand-in the same port as a client.
    if ((is_same || is_any) && (type == SOCK_DGRAM || !original(socket))) return 1;
  }
  return 0;
}

// A port that the kernel chooses is recorded, so that the server gets it again in a replay.
int bind(int socket, __CONST_SOCKADDR_ARG to, socklen_t length) {
  if (NEXT(bind)(socket, to, length)) return -1;
  if (!is_tapped(socket, SOCK_STREAM) && !is_tapped(socket, SOCK_DGRAM)) return 0;
  Address own = address(NEXT(getsockname), socket);
  if (own.any.sa_family != AF_UNIX && !to.__sockaddr_in__->sin_port) tell('B', own, own, NULL, 0, -1, -1);
  return 0;
}
