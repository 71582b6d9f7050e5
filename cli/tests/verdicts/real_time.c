// Correct tests that wait for what takes real time, chosen by the first argument. They fail only after a long stall.
#include <arpa/inet.h>
#include <assert.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { MESSAGES = 40 };
static _Atomic int done, turns;
static int client, server;

static void receive(int from) {
  char byte;
  assert(poll(&(struct pollfd){from, POLLIN, 0}, 1, 20000) == 1 && read(from, &byte, 1) == 1);
}

static void connect_both(void) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  socklen_t size = sizeof address;
  int listener = socket(AF_INET, SOCK_STREAM, 0);
  client = socket(AF_INET, SOCK_STREAM, 0);
  assert(!bind(listener, (void *)&address, size) && !listen(listener, 1) && !getsockname(listener, (void *)&address, &size));
  assert(!connect(client, (void *)&address, size));
  server = accept(listener, 0, 0);
  close(listener);
}

static void tick(int number) { done = number; }

static void *work(void *name) {
  if (!strcmp(name, "tcp")) {
    receive(server);
    write(server, "", 1);
    for (int i = 0; i < MESSAGES; i++) receive(server);
  }
  if (!strcmp(name, "system")) done = !system("true");
  if (!strcmp(name, "popen")) done = fgetc(popen("echo", "r")) == '\n';
  return 0;
}

int main(int count, char **arguments) {
  pthread_t thread;
  char *name = arguments[count - 1];
  if (!strcmp(name, "tcp")) connect_both();
  if (!strcmp(name, "naps"))
    for (; turns < 20000; turns++) usleep(1);
  pthread_create(&thread, 0, work, name);
  if (!strcmp(name, "tcp")) {
    int is_set;
    write(client, "", 1);
    receive(client);
    for (int i = 0; i < MESSAGES; i++) write(client, "", 1);
    assert(!getsockopt(client, IPPROTO_TCP, TCP_NODELAY, &is_set, &(socklen_t){sizeof is_set}) && !is_set);
  }
  if (!strcmp(name, "system") || !strcmp(name, "popen")) assert(!sleep(3) && done);
  pthread_join(thread, 0);
  if (!strcmp(name, "reaps")) {
    if (!fork()) _exit(usleep(50000));
    assert(!sleep(3) && waitpid(-1, 0, WNOHANG) > 0);
  }
  if (!strcmp(name, "reconnects")) {
    struct sockaddr own, peer;
    socklen_t size = sizeof own;
    connect_both();
    getsockname(client, &own, &size), getpeername(client, &peer, &size);
    close(server), close(client);
    client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    // The old connection is in TIME_WAIT, so only a retransmission is refused.
    bind(client, &own, size), connect(client, &peer, size);
    assert(poll(&(struct pollfd){client, POLLOUT, 0}, 1, 20000) == 1);
  }
  if (!strcmp(name, "peer")) {
    connect_both();
    if (!fork()) _exit(usleep(50000) + write(client, "", 1));
    receive(server);
  }
  if (!strcmp(name, "ticks")) {
    signal(SIGALRM, tick);
    ualarm(500, 500);
    struct itimerval set;
    assert(!getitimer(ITIMER_REAL, &set) && set.it_interval.tv_usec == 500);
    for (time_t end = time(0) + 5; !done && time(0) < end;) turns++;
    assert(done);
  }
}
