// Makes a seeded sequence of blocking calls on each kind of channel. `app record SEED` stores what they return on the real kernel, and when.
// `app compare SEED` asserts the same. Each end has a thread, and the next call is made once all threads wait, so the order is fixed.
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { PIPE, FIFO, STREAM, DATAGRAM, PACKET, TCP, COUNTER, FUTEX, LOCK, KINDS };
enum { ENDS = 3, CALLS = 40 };
static struct end {
  int kind, number, fd, call, size;
  _Atomic int id, is_busy;
  long result;
  sem_t go;
} ends[KINDS][ENDS];
static int word, records;
static FILE *journal;

static long receive(struct end *e) {
  char bytes[16];
  struct iovec parts[2] = {{bytes, 1}, {bytes + 1, e->size}};
  struct mmsghdr batch[2] = {{{.msg_iov = parts, .msg_iovlen = 1}}, {{.msg_iov = parts + 1, .msg_iovlen = 1}}};
  struct pollfd one = {e->fd, POLLIN};
  struct epoll_event event = {EPOLLIN};
  fd_set set = {0};
  switch (e->call) {
  case 0: return readv(e->fd, parts, 2);
  case 1: return recv(e->fd, bytes, e->size, 0);
  case 2: return recv(e->fd, bytes, e->size, MSG_WAITALL);
  case 3: return recv(e->fd, bytes, e->size, MSG_PEEK);
  case 4: return recv(e->fd, bytes, e->size, MSG_PEEK | MSG_WAITALL);
  case 5: return recv(e->fd, bytes, e->size, MSG_DONTWAIT);
  case 6: return recvmsg(e->fd, &(struct msghdr){.msg_iov = parts, .msg_iovlen = 2}, e->size % 2 * MSG_WAITALL);
  case 7: return recvmmsg(e->fd, batch, 2, e->size % 2 * MSG_WAITFORONE, 0);
  case 8: return poll(&one, 1, -1), one.revents;
  case 9: FD_SET(e->fd, &set); return select(e->fd + 1, &set, 0, 0, 0);
  case 10: {
    int all = epoll_create1(0);
    epoll_ctl(all, EPOLL_CTL_ADD, e->fd, &event), epoll_wait(all, &event, 1, -1), close(all);
    return event.events;
  }
  case 11:
  case 12: {
    // TCP wakes a reader only at the mark, whatever it has taken or has room for. The gate's reader is one that comes later.
    while (e->kind == TCP && recv(e->fd, bytes, sizeof bytes, MSG_DONTWAIT) > 0) {}
    setsockopt(e->fd, SOL_SOCKET, SO_RCVLOWAT, &e->size, sizeof e->size);
    long got = e->call == 11 ? read(e->fd, bytes, sizeof bytes) : readv(e->fd, parts, 2), error = errno;
    setsockopt(e->fd, SOL_SOCKET, SO_RCVLOWAT, &(int){1}, sizeof(int));
    return errno = error, got;
  }
  default: return read(e->fd, bytes, e->kind == COUNTER ? 8 : e->size);
  }
}

static long transmit(struct end *e) {
  char bytes[8] = {1};
  int size = e->kind == COUNTER ? 8 : e->size / 2;
  struct iovec parts[2] = {{bytes, size}, {bytes, 0}};
  if (e->call == 0 && e->size < 3) return shutdown(e->fd, SHUT_WR);
  return e->call % 3 == 0 ? write(e->fd, bytes, size) : e->call % 3 == 1 ? writev(e->fd, parts, 2) : send(e->fd, bytes, size, 0);
}

static long call(struct end *e) {
  if (e->kind == FUTEX) return syscall(SYS_futex, &word, e->number ? FUTEX_WAIT_PRIVATE : FUTEX_WAKE_PRIVATE, e->number ? !e->call : e->size - 2, 0);
  if (e->kind == LOCK) return flock(e->fd, (int[]){LOCK_SH, LOCK_EX, LOCK_UN, LOCK_EX | LOCK_NB}[e->call % 4]);
  if (e->kind == FIFO && e->fd < 0) return (e->fd = open("fifo", e->number ? O_WRONLY : O_RDONLY)) < 0 ? -1 : 0;
  if (e->kind == FIFO && e->call > 13) return close(e->fd), e->fd = -1, 0;
  return e->number ? transmit(e) : receive(e);
}

static void *serve(void *own) {
  for (struct end *e = own; e->id = gettid(), !sem_wait(&e->go); e->is_busy = 0)
    if ((e->result = call(e)) < 0) e->result = -errno;
  return 0;
}

// How often the thread has fallen asleep, or -1 if it is awake.
static long naps(struct end *e) {
  char text[4096] = "", path[64];
  snprintf(path, sizeof path, "/proc/self/task/%d/status", e->id);
  int file = open(path, O_RDONLY);
  read(file, text, sizeof text - 1), close(file);
  return strstr(text, "State:\tS") ? atol(strchr(strstr(text, "voluntary_ctxt_switches"), '\t')) : -1;
}

// Under the gate, a sleep that is longer than any stall ends only when all other threads wait.
static void settle(struct end *all, int count) {
  long before[ENDS] = {0};
  if (!records) sleep(3600);
  for (int is_still = !records; !is_still; usleep(200)) {
    is_still = 1;
    for (int n = 0; n < count; n++) {
      long now = naps(all + n);
      is_still &= now > 0 && now == before[n], before[n] = now;
    }
  }
}

static void join(int kind, int fds[2]) {
  struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  if (kind == PIPE) pipe(fds);
  if (kind == FIFO) unlink("fifo"), mkfifo("fifo", 0600);
  if (kind >= STREAM && kind <= PACKET) socketpair(AF_UNIX, (int[]){SOCK_STREAM, SOCK_DGRAM, SOCK_SEQPACKET}[kind - STREAM], 0, fds);
  if (kind == COUNTER) fds[0] = fds[1] = eventfd(0, EFD_SEMAPHORE);
  if (kind == LOCK) fds[0] = creat("lock", 0600), fds[1] = creat("lock", 0600);
  if (kind != TCP) return;
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  bind(listener, (void *)&address, sizeof address), listen(listener, 1), getsockname(listener, (void *)&address, &(socklen_t){sizeof address});
  fds[1] = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(fds[1], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  connect(fds[1], (void *)&address, sizeof address), fds[0] = accept(listener, 0, 0);
}

static void note(struct end *e) {
  char line[96], real[96] = "";
  snprintf(line, sizeof line, "kind %d, end %d, call %d of %d: %s %ld\n", e->kind, e->number, e->call, e->size, e->is_busy ? "waits" : "returns", e->result);
  if (records) return (void)fputs(line, journal);
  if (!fgets(real, sizeof real, journal) || strcmp(line, real)) fprintf(stderr, "kernel: %sgate:   %s", real, line), abort();
}

int main(int argc, char **argv) {
  unsigned seed = atoi(argv[argc - 1]);
  records = !strcmp(argv[1], "record"), journal = fopen("journal", records ? "w" : "r");
  signal(SIGPIPE, SIG_IGN);
  for (int kind = 0; kind < KINDS; kind++) {
    int fds[ENDS] = {-1, -1}, count = kind == FUTEX ? 3 : 2;
    struct end *all = ends[kind];
    join(kind, fds);
    for (int n = 0; n < count; n++) {
      all[n].kind = kind, all[n].number = n, all[n].fd = fds[n], sem_init(&all[n].go, 0, 0);
      pthread_create(&(pthread_t){0}, 0, serve, all + n);
    }
    for (int made = 0; made < CALLS; made++) {
      struct end *e = all + rand_r(&seed) % count;
      if (e->is_busy) continue;
      e->call = rand_r(&seed) % 16, e->size = rand_r(&seed) % 8, e->result = 0, e->is_busy = 1;
      sem_post(&e->go), settle(all, count);
      for (int n = 0; n < count; n++) note(all + n);
    }
  }
  return fclose(journal);
}
