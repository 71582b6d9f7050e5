// State that libc or the kernel keeps for the whole process. For the case that the argument names, one thread changes it while the other one
// looks. Each case either fails in the schedule where the change comes first, or is named as something that is not explored.
#define _GNU_SOURCE
#include <assert.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <locale.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sem.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <wchar.h>

static const char *name;
static char variable[] = "A_NAME=1", *options[] = {"app", "-a", "-b", 0};
static const time_t zero, day = 86400;
static FILE *stream;
static sem_t late;
static void *page;
static int lowest, exits;

static long length(void) {
  struct stat status;
  return fstat(fileno(stream), &status) ? -1 : status.st_size;
}
static int is_ignored(int number) {
  struct sigaction action;
  return !sigaction(number, 0, &action) && action.sa_handler == SIG_IGN;
}
static rlim_t files(void) {
  struct rlimit limit;
  return getrlimit(RLIMIT_NOFILE, &limit) ? 0 : limit.rlim_cur;
}
static void first_exit(void) { assert(exits++ == 1); }
static void second_exit(void) { exits++; }
static int mixed(void) {
  return semop(semget(IPC_PRIVATE, 2, 0600), (struct sembuf[]){{0, 1, 0}, {1, 1, IPC_NOWAIT}}, 2);
}

#define CASE(called, change, look) \
  if (!strcmp(name, called)) return changes ? ((void)(change), 1) : (look);

static int act(int changes) {
  CASE("environment", setenv("B_NAME", "1", 1), !getenv("B_NAME"))
  CASE("zone", (setenv("TZ", "EST5", 1), tzset()), localtime(&zero)->tm_hour == 0)
  CASE("umask", umask(077), umask(022) == 022)
  CASE("folder", chdir("/"), !access("app", F_OK))
  CASE("signal", signal(SIGUSR1, SIG_IGN), !is_ignored(SIGUSR1))
  CASE("kernel-signal", signal(SIGPIPE, SIG_IGN), !is_ignored(SIGPIPE))
  CASE("limit", setrlimit(RLIMIT_NOFILE, &(struct rlimit){77, 77}), files() != 77)
  CASE("descriptor", dup(0), dup(0) == lowest)
  CASE("getopt", getopt(3, options, "ab"), getopt(3, options, "ab") == 'a')
  CASE("static-buffer", gmtime(&day), gmtime(&zero)->tm_mday == 1)
  CASE("tokens", strtok(0, "="), strtok(0, "=") != 0)
  CASE("conversion", mbrlen("\xc3", 1, 0), mbrlen("a", 1, 0) == 1)
  CASE("stream", fputc('a', stream), ftell(stream) == 0)
  CASE("atexit", atexit(second_exit), !atexit(first_exit))
  CASE("initialization", sem_post(&late), !sem_init(&late, 0, 0))
  CASE("locale", setlocale(LC_ALL, "C.UTF-8"), 1)
  CASE("random", rand(), rand() >= 0)
  CASE("static-text", ctermid(0), ctermid(0) != 0)
  CASE("environ", variable[0] = 'C', getenv("A_NAME") || 1)
  CASE("flush", fputc('a', stream), !fflush(0) && length() >= 0)
  CASE("residence", *(char *)page = 1, !mincore(page, 1, (unsigned char[1]){0}))
  CASE("proc", 0, !access("/proc/self/task", F_OK))
  CASE("priority", setpriority(PRIO_PROCESS, getpid(), 19), getpriority(PRIO_PROCESS, 0) < 20)
  CASE("alarm", alarm(100), alarm(0) <= 100)
  CASE("semaphores", 0, !mixed())
  CASE("nothing", 0, 1)
#ifdef LOADS // No search of a program that calls dlopen is complete.
  CASE("libraries", dlopen("libutil.so.1", RTLD_NOW), !dlopen("libutil.so.1", RTLD_NOW | RTLD_NOLOAD))
  CASE("dlerror", dlopen("/missing", RTLD_NOW), !dlerror())
#endif
  abort();
}

static void *change(void *unused) {
  act(1);
  return unused;
}

int main(int count, char **words) {
  name = words[count - 1];
  umask(022);
  signal(SIGPIPE, SIG_DFL);
  setenv("TZ", "UTC0", 1);
  if (!strcmp(name, "conversion")) setlocale(LC_ALL, "C.UTF-8");
  putenv(variable);
  strtok(strdup("a=b"), "=");
  stream = tmpfile();
  page = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  close(lowest = dup(0));
  pthread_t other;
  pthread_create(&other, 0, change, 0);
  assert(act(0));
  pthread_join(other, 0);
  if (!strcmp(name, "initialization")) assert(!sem_trywait(&late));
}
