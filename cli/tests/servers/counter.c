// counter CONFIG: a server with two workers, each with its own `epoll` set. The file has a transport, an address, a backend's port and a word.
// BUG names a fault: `lost` updates, a `stale` word after SIGHUP, a `stuck` waiter, or `expired` entries in use.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/random.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t opened = PTHREAD_COND_INITIALIZER;
static char transport[8], place[100], *path, *word, *entry;
static int backend, count, is_open, sets[2];
static unsigned token;
static sigset_t signals;

__attribute__((weak)) void prebuilt(void);

static int has(const char *bug) { return getenv("BUG") && !strcmp(getenv("BUG"), bug); }

#define GAP(bug) if (has(bug)) pthread_mutex_unlock(&mutex), pthread_mutex_lock(&mutex)

static struct sockaddr_in local(int port) { return (struct sockaddr_in){AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}}; }

static void load(void) {
  FILE *file = fopen(path, "r");
  pthread_mutex_lock(&mutex);
  free(word);
  if (fscanf(file, "%7s %99s %d %ms", transport, place, &backend, &word) != 4) abort();
  pthread_mutex_unlock(&mutex);
  fclose(file);
}

static int amount(void) {
  struct sockaddr_in address = local(backend);
  int peer = socket(AF_INET, SOCK_STREAM, 0);
  char answer;
  if (connect(peer, (void *)&address, sizeof address) || write(peer, "?", 1) != 1 || read(peer, &answer, 1) != 1) exit(3);
  return close(peer), answer;
}

static void serve(char *text) {
  if (prebuilt) prebuilt();
  int more = *text == 'b' ? amount() : 1;
  pthread_mutex_lock(&mutex);
  if (*text == 'a' || *text == 'b') {
    int before = count;
    GAP("lost");
    sprintf(text, "%d", count = before + more);
  } else if (*text == 'w') {
    char *own = word;
    GAP("stale");
    strcpy(text, own);
  } else if (*text == 'e') {
    char *own = entry = entry ? entry : strdup("entry");
    GAP("expired");
    strcpy(text, own);
  } else if (*text == 'p' && !is_open) {
    GAP("stuck");
    pthread_cond_wait(&opened, &mutex);
  } else if (*text == 'o') {
    is_open = 1, pthread_cond_broadcast(&opened);
  } else if (*text == 't' && getrandom(&token, sizeof token, 0)) {
    sprintf(text, "k%x", token);
  } else if (*text == 'f') {
    strcpy(text, path);
  } else if (*text == 'k') {
    strcpy(text, strtoul(text + 1, NULL, 16) == token ? "you are welcome" : "no");
  }
  pthread_mutex_unlock(&mutex);
}

static void *work(void *set) {
  for (struct epoll_event event;;) {
    struct sockaddr_in from;
    socklen_t length = sizeof from;
    char text[64] = "";
    if (epoll_wait(*(int *)set, &event, 1, -1) < 1) continue;
    ssize_t size = recvfrom(event.data.fd, text, sizeof text - 1, MSG_DONTWAIT, (void *)&from, &length);
    if (size > 0) serve(text), sendto(event.data.fd, text, strlen(text), MSG_NOSIGNAL, (void *)&from, length);
    if (!size) close(event.data.fd);
  }
}

static void *tend(void *unused) {
  for (int number; (number = sigtimedwait(&signals, NULL, &(struct timespec){5})) != SIGTERM;) {
    if (number == SIGHUP) load();
    pthread_mutex_lock(&mutex);
    free(entry), entry = NULL;
    pthread_mutex_unlock(&mutex);
  }
  _exit(0);
}

static void watch(int worker, int socket) { epoll_ctl(sets[worker], EPOLL_CTL_ADD, socket, &(struct epoll_event){EPOLLIN, {.fd = socket}}); }

#ifdef FORKS
// The parent waits for a slow helper first. It then passes the test's signal on, and a worker ends if its pipe from the parent does.
static void become_worker(void) {
  int life[2], number;
  // To sort the addresses of both families, glibc connects one socket to each.
  struct addrinfo *any;
  if (getaddrinfo(NULL, "80", &(struct addrinfo){AI_PASSIVE, AF_UNSPEC, SOCK_STREAM}, &any)) _exit(2);
  if (!fork()) usleep(50000), _exit(0);
  if (wait(NULL) < 0 || pipe2(life, O_NONBLOCK)) _exit(2);
  pid_t worker = fork();
  if (worker) sigwait(&signals, &number), kill(worker, number), wait(NULL), exit(0);
  if (close(life[1]) || !read(life[0], &number, 1)) _exit(2);
}
#endif

int main(int words, char **arguments) {
  if (words != 2 || (getenv("OWNER") && setuid(atoi(getenv("OWNER"))))) return 2;
  path = arguments[1], load();
  int is_unix = !strcmp(transport, "unix"), is_udp = !strcmp(transport, "udp");
  int door = socket(is_unix ? AF_UNIX : AF_INET, is_udp ? SOCK_DGRAM : SOCK_STREAM, 0);
  struct sockaddr_un file = {AF_UNIX};
  struct sockaddr_in port = local(0);
  strcpy(file.sun_path, place);
  if (is_unix ? bind(door, (void *)&file, sizeof file) : bind(door, (void *)&port, sizeof port)) return 2;
  listen(door, 8), getsockname(door, (void *)&port, &(socklen_t){sizeof port});
  sigaddset(&signals, SIGHUP), sigaddset(&signals, SIGTERM), sigprocmask(SIG_BLOCK, &signals, NULL);
#ifdef FORKS
  become_worker();
#endif
  pthread_t thread;
  for (int n = 0; n < 2; n++) sets[n] = epoll_create1(0), pthread_create(&thread, NULL, work, &sets[n]);
  pthread_create(&thread, NULL, tend, NULL);
  printf("%d\n", ntohs(port.sin_port)), fflush(stdout);
  if (is_udp) watch(0, door), watch(1, door), pthread_join(thread, NULL);
  for (int n = 0;; n++) watch(n % 2, accept(door, NULL, NULL));
}
