// Each case uses something that a process shares with the machine, and has two threads so that it is explored.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <assert.h>
#include <fcntl.h>
#include <mqueue.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define CASE(name) if (!strcmp(words[1], #name))

static _Atomic int count;
static FILE *early;

__attribute__((constructor)) static void start(int n, char **words) {
  CASE(unnamed) early = tmpfile(), write(fileno(early), "a", 1);
}

static void *add(void *unused) {
  count = count + 1;
  return unused;
}

static void append(const char *name, const char *text) {
  int file = open(name, O_WRONLY | O_CREAT | O_APPEND, 0644);
  assert(write(file, text, strlen(text)) == strlen(text) && !close(file));
}

static struct sockaddr_in loopback(const char *port) { return (struct sockaddr_in){AF_INET, htons(atoi(port)), {htonl(INADDR_LOOPBACK)}}; }

int main(int n, char **words) {
  CASE(objects) {
    int key = atoi(words[2]), made = IPC_CREAT | IPC_EXCL | 0600;
    char name[32];
    sprintf(name, "/uses-%d", key);
    // The one plain run is to leave the machine nothing.
    if (!getenv("ATOMFIX_IN_SANDBOX")) return 0;
    assert(msgget(key, made) >= 0 && semget(key, 1, made) >= 0 && shmget(key, 64, made) >= 0);
    assert(mq_open(name, O_CREAT | O_EXCL, 0600, 0) >= 0 && sem_open(name, O_CREAT | O_EXCL, 0600, 0) != SEM_FAILED);
  }
  CASE(daemon) {
    assert(!flock(open("uses.c", O_RDONLY), LOCK_EX | LOCK_NB));
    if (!fork()) setsid(), _exit(fork() ? 0 : sleep(100));
    wait(0);
  }
  CASE(id) printf("%d\n", getpid());
  CASE(unnamed) assert(write(fileno(early), "b", 1) == 1 && lseek(fileno(early), 0, SEEK_END) == 2);
  CASE(moves) {
    char name[] = "/var/tmp/uses-XXXXXX", text[8] = "";
    assert(write(mkstemp(name), "moved", 5) == 5 && !rename(name, "folder/moved") && !rename("folder", "renamed"));
    assert(read(open("renamed/moved", O_RDONLY), text, 7) == 5 && !access("renamed/inner/old", R_OK) && access("folder", F_OK));
    assert(!rename("renamed", "folder") && !unlink("folder/moved"));
  }
  CASE(fills) {
    static char block[1 << 20];
    int file = fileno(tmpfile());
    for (int n = 0; n < 3; n++) assert(write(file, block, sizeof block - 1) == sizeof block - 1);
  }
  CASE(port) {
    struct sockaddr_in address = loopback(words[2]);
    int server = socket(AF_INET, SOCK_STREAM, 0);
    assert(!bind(server, (void *)&address, sizeof address) && !listen(server, 1));
    assert(!mkdir("only-one", 0700) && !rmdir("only-one"));
  }
  CASE(service) {
    struct sockaddr_in address = loopback(words[2]);
    struct sockaddr_un local = {AF_UNIX, "service"};
    if (atoi(words[2])) assert(!connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address));
    else assert(!connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&local, sizeof local));
  }
  CASE(notifies) {
    struct sockaddr_in address = loopback(words[2]);
    sendto(socket(AF_INET, SOCK_DGRAM, 0), "up", 2, 0, (void *)&address, sizeof address);
  }
  CASE(serves) {
    struct sockaddr_in address = loopback("0");
    struct sockaddr_un local = {AF_UNIX, "own"};
    int by_port = socket(AF_INET, SOCK_STREAM, 0), by_name = socket(AF_UNIX, SOCK_STREAM, 0);
    assert(!bind(by_port, (void *)&address, sizeof address) && !listen(by_port, 1));
    assert(!getsockname(by_port, (void *)&address, &(socklen_t){sizeof address}));
    assert(!connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address));
    assert(!bind(by_name, (void *)&local, sizeof local) && !listen(by_name, 1));
    assert(!connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&local, sizeof local) && !unlink("own"));
  }
  CASE(device) assert(open("/dev/null", O_WRONLY) >= 0 && posix_openpt(O_RDWR) >= 0 && open(words[2], O_WRONLY) >= 0);
  CASE(sneaks) if (getenv("ATOMFIX_IN_SANDBOX")) {
    char name[32];
    int file = open("file", O_RDONLY);
    sprintf(name, "/proc/self/fd/%d", file);
    fchmod(file, 0600), futimens(file, (struct timespec[2]){0}), write(open(name, O_WRONLY | O_TRUNC), "a", 1), chmod(name, 0600);
    link("file", "twin"), append("twin", "b"), symlink("file", "link"), append("link", "c"), append("/proc/self/cwd/file", "d");
    sprintf(name, "/proc/%s", words[2]);
    assert(kill(atoi(words[2]), SIGKILL) && sigqueue(atoi(words[2]), SIGKILL, (union sigval){0}));
    assert(syscall(SYS_pidfd_send_signal, open(name, O_RDONLY), SIGKILL, 0, 0));
  }
  CASE(slow) append("runs", "begun\n"), usleep(getenv("ATOMFIX_IN_SANDBOX") ? 0 : 2000000), append("runs", "ended\n");
  CASE(sandboxed) append("runs", "run\n"), assert(getenv("ATOMFIX_IN_SANDBOX"));
  CASE(consumes) assert(!access("runs", R_OK));
  CASE(refuses) assert(!getenv("ATOMFIX_IN_SANDBOX"));
  pthread_t thread;
  pthread_create(&thread, 0, add, 0);
  add(0);
  pthread_join(thread, 0);
  CASE(unsandboxed) assert(!getenv("ATOMFIX_IN_SANDBOX"));
  CASE(writes) append("runs", "run\n");
  CASE(checks) append("runs", count == 2 ? "right\n" : "wrong\n"), assert(count == 2);
}
