/* What the loads of servers share. */
#include <arpa/inet.h>
#include <sys/prctl.h>
#include <sys/un.h>

#include "../shipped/load.h"

static struct sockaddr_in server = {AF_INET};

/* Chooses a free port on the loopback. */
static int choose_port(void) {
  int probe = socket(AF_INET, SOCK_STREAM, 0);
  server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  CHECK(!bind(probe, (void *)&server, sizeof server) && !getsockname(probe, (void *)&server, &(socklen_t){sizeof server}));
  return close(probe), ntohs(server.sin_port);
}

/* The server gets this signal if the load ends first. */
static pid_t start(char **words, int signal) {
  pid_t started = fork();
  if (!started) prctl(PR_SET_PDEATHSIG, signal), execv(words[0], words), _exit(1);
  return started;
}

static inline void stop(pid_t started) { kill(started, SIGTERM), await_end(started); }

static int dial(int type, const void *address, socklen_t length) {
  for (int tries = 0;; tries++, usleep(5000)) {
    int own = socket(*(const sa_family_t *)address, type, 0);
    if (!connect(own, address, length)) return own;
    CHECK(!close(own) && tries < 4000);
  }
}
