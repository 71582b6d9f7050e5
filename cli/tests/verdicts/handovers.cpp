// What orders two threads, and what does not, chosen by the first argument. `first` always runs before `second`, but the flag that
// sees to it is relaxed. So no other schedule can show a race that the detector misses in this one.
#include <atomic>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>
#define IS(text) !strcmp(name, text)
static const char *name;
static std::atomic<bool> is_done;
static int ends[2], others[2], events = epoll_create1(0);
static epoll_event event;
static pthread_key_t key;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_rwlock_t shared = PTHREAD_RWLOCK_INITIALIZER;
static pthread_t thread;
int data;
extern "C" void AnnotateRWLockAcquired(const char *, int, void *, long) {}
extern "C" void AnnotateRWLockReleased(const char *, int, void *, long) {}
struct Base {
  virtual void run() {}
  virtual ~Base() { if (IS("joins-in-base")) pthread_join(thread, 0); }
};
struct Derived : Base {
  ~Derived() { if (IS("joins-in-derived")) pthread_join(thread, 0); }
};
static Base *object = new Derived;
static void first() {
  if (strstr(name, "joins")) object->run();
  else if (IS("initializes")) pthread_mutex_init(&mutex, 0);
  else if (IS("destroys")) pthread_mutex_lock(&mutex), pthread_mutex_unlock(&mutex);
  else if (IS("readers") || IS("writer")) pthread_rwlock_rdlock(&shared), data++, pthread_rwlock_unlock(&shared);
  else if (IS("flock")) flock(ends[0], LOCK_EX), data++, flock(ends[0], LOCK_UN);
  else if (IS("annotated")) data++, AnnotateRWLockReleased(0, 0, ends, 1);
  else if (IS("closes-set") || IS("closes-member")) epoll_ctl(events, EPOLL_CTL_ADD, ends[1], &event);
  else if (IS("closes-awaited")) epoll_wait(events, &event, 1, 0);
  else if (IS("destructor")) pthread_key_create(&key, [](void *) { data++; }), pthread_setspecific(key, &key), is_done = true, pthread_exit(0);
  else if (IS("end") || IS("reopens")) data++, close(ends[1]);
  else data++, write(IS("copy") ? dup(ends[1]) : ends[1], "12345678", 8);
}
static void second() {
  char bytes[8];
  pollfd ready = {ends[0], POLLIN};
  if (strstr(name, "joins")) delete object, _exit(0);
  else if (IS("initializes")) pthread_mutex_lock(&mutex), pthread_mutex_unlock(&mutex);
  else if (IS("destroys")) pthread_mutex_destroy(&mutex);
  else if (IS("readers")) pthread_rwlock_rdlock(&shared), data++, pthread_rwlock_unlock(&shared);
  else if (IS("writer")) pthread_rwlock_wrlock(&shared), data++, pthread_rwlock_unlock(&shared);
  else if (IS("flock")) flock(ends[0], LOCK_EX), data++;
  else if (IS("annotated")) AnnotateRWLockAcquired(0, 0, ends, 1), data++;
  else if (IS("closes") || IS("closes-member")) close(ends[1]);
  else if (IS("closes-set") || IS("closes-awaited")) close(events);
  else if (IS("destructor")) data++;
  else if (IS("reopens")) close(open("/dev/null", O_RDONLY));
  else if (IS("poll")) poll(&ready, 1, -1), data++;
  else read(IS("other-pipe") ? others[0] : ends[0], bytes, 8), data++;
}
int main(int, char **argv) {
  name = argv[1];
  pipe(others), write(others[1], "12345678", 8);
  if (IS("event")) ends[0] = ends[1] = eventfd(0, 0);
  else if (IS("sockets")) socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  else pipe(ends);
  pthread_create(&thread, 0, [](void *unused) { return first(), is_done.store(true, std::memory_order_relaxed), unused; }, 0);
  while (!is_done.load(std::memory_order_relaxed)) sched_yield();
  second();
  return pthread_join(thread, 0);
}
