// tickets ANSWER QUIRK [PEER]: a server with a thread for each connection. It prints its port, and then what QUIRK asks about.
// ANSWER is a `correct` ticket, one that may be `lost`, a thread's `own`, a `crash`, a racy `claim`, `zero`, or a gauge that falls `early` or `late`.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct sockaddr_in address;
static union { struct sockaddr any; struct sockaddr_in port; struct sockaddr_un file; } peer;
static char **words;
static int tickets, serving, is_claimed;

#define IS(word) (!strcmp(words[1], word))
#define HAS(word) (!strcmp(words[2], word))
#define LOCKED(value) ({ pthread_mutex_lock(&mutex); int result = (value); pthread_mutex_unlock(&mutex); result; })

static struct sockaddr_in local(int port) { return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}}; }

static int port(int (*get)(int, struct sockaddr *, socklen_t *), int socket) {
  struct sockaddr_in own = {0};
  return get(socket, (void *)&own, &(socklen_t){sizeof own}), ntohs(own.sin_port);
}

static char *file(int (*get)(int, struct sockaddr *, socklen_t *), int socket) {
  static struct sockaddr_un own;
  return get(socket, (void *)&own, &(socklen_t){sizeof own}), own.sun_path;
}

static int option(int socket, int level, int name) {
  long value[2] = {0};
  return getsockopt(socket, level, name, value, &(socklen_t){sizeof value}), value[0];
}

static int dial(int type) {
  int own = socket(peer.any.sa_family, type, 0);
  if (connect(own, &peer.any, sizeof peer.file)) abort();
  return own;
}

// Sends a datagram in each way. The last is that of libc's own functions, such as `syslog`, which may fail.
static void report(void) {
  int own = dial(SOCK_DGRAM), file = memfd_create("", 0), ends[2];
  struct iovec piece = {"x", 1};
  struct mmsghdr message = {{0, 0, &piece, 1}};
  if (pipe(ends) || write(ends[1], "x", 1) + write(file, "x", 1) != 2) abort();
  int sent = write(own, "x", 1) + writev(own, &piece, 1) + send(own, "x", 1, 0) + sendto(own, "x", 1, 0, &peer.any, sizeof peer.file);
  sent += sendmsg(own, &message.msg_hdr, 0) + sendmmsg(own, &message, 1, 0) + dprintf(own, "x") + syscall(SYS_write, own, "x", 1);
  if (sent + sendfile(own, file, &(off_t){0}, 1) + splice(ends[0], 0, own, 0, 1, 0) != 10) abort();
  int raw = syscall(SYS_socket, peer.any.sa_family, SOCK_DGRAM, 0);
  syscall(SYS_sendto, raw, "x", 1, 0, &peer, sizeof peer.file);
}

static int answer(int client) {
  static _Thread_local int own;
  char byte;
  if (HAS("port") && port(getsockname, client) != ntohs(address.sin_port)) return 0;
  if (HAS("reports")) report();
  if (HAS("asks") && (own = dial(SOCK_DGRAM), write(own, "?", 1) != 1 || read(own, &byte, 1) != 1 || byte != '!')) return 0;
  if (IS("correct")) return LOCKED(++tickets);
  if (IS("own")) return ++own;
  if (IS("crash")) abort();
  if (IS("claim")) return !LOCKED(is_claimed) && LOCKED(is_claimed = 1);
  if (!IS("lost")) return LOCKED(serving);
  own = LOCKED(tickets + 1);
  return LOCKED(tickets = own);
}

static void *serve(void *argument) {
  int client = (long)argument, is_gauge = IS("early") || IS("late");
  if (is_gauge) LOCKED(++serving);
  for (char byte; read(client, &byte, 1) > 0;) {
    byte = '0' + answer(client);
    if (IS("early")) LOCKED(--serving);
    if (write(client, &byte, 1) != 1 || is_gauge) break;
  }
  if (IS("late")) LOCKED(--serving);
  return close(client), NULL;
}

static int listener(void) {
  int door = socket(AF_INET, SOCK_STREAM, 0);
  address = local(0);
  setsockopt(door, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
  if (HAS("describes")) setsockopt(door, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){77}, sizeof(struct timeval));
  if (bind(door, (void *)&address, sizeof address) || listen(door, 9)) abort();
  return address = local(port(getsockname, door)), door;
}

static void describe(int client) {
  int out = dial(SOCK_STREAM);
  printf("%d %d %d %d %d %s\n", port(getsockname, client), port(getpeername, client), option(client, SOL_SOCKET, SO_KEEPALIVE),
         option(client, SOL_SOCKET, SO_RCVTIMEO), option(client, IPPROTO_TCP, TCP_NODELAY), file(getpeername, out));
  close(out);
}

int main(int count, char **arguments) {
  words = arguments;
  if (count > 3 && atoi(words[3])) peer.port = local(atoi(words[3]));
  else if (count > 3) peer.any.sa_family = AF_UNIX, strcpy(peer.file.sun_path, words[3]);
  if (HAS("call")) {
    int line = syscall(SYS_socket, AF_UNIX, SOCK_STREAM, 0);
    return syscall(SYS_connect, line, &peer, sizeof peer.file) || write(line, "child ", 6) < 0;
  }
  if (HAS("child") && !fork()) execl("./caller", "caller", "", "call", words[3], (char *)NULL), _exit(9);
  if (HAS("child")) wait(NULL);
  if (HAS("alone") && getenv("OUTER")) return 2;
  if (HAS("clearenv")) clearenv(), execl(words[0], words[0], words[1], "alone", (char *)NULL);
  if (HAS("raw_close")) syscall(SYS_close_range, 3, ~0U, 0);
  // Without its rights it could not reach atomfix again.
  if (strstr(words[2], "daemon") && !getuid() && setuid(65534)) return 2;
  if (HAS("daemon_closefrom")) closefrom(3);
  if (HAS("daemon_close_range")) close_range(3, ~0U, 0);
  for (int n = 3; HAS("daemon_close") && n < 1024; n++) close(n);
  for (int n = 690; HAS("daemon_dup2") && n < 710; n++) dup2(2, n);
  if (HAS("port")) listener();
  int door = HAS("local") ? socket(AF_UNIX, SOCK_STREAM, 0) : listener();
  if (HAS("local") && (bind(door, &peer.any, sizeof peer.file) || listen(door, 9))) abort();
  setlinebuf(stdout), printf("%d\n", ntohs(address.sin_port));
  for (pthread_t thread;;) {
    long client = accept(door, NULL, NULL);
    if (HAS("describes")) describe(client);
    if (HAS("local")) printf("%s %d\n", file(getsockname, client), option(client, SOL_SOCKET, SO_PEERCRED));
    pthread_create(&thread, NULL, serve, (void *)client);
  }
}
