// What glibc and Linux do in corner cases. The argument selects a case, and each passes in every schedule.
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#define CASE(name) if (!strcmp(arguments[count - 1], #name))
#define FAILS(call, error) assert((call) == -1 && errno == error)

static pthread_mutex_t recursive = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP, checking = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP;
static pthread_cond_t changed;
static pthread_t initial, thread;
static sigset_t none, blocked;
static _Atomic int flag;
static int ends[2];
static char sent[400000], received[sizeof sent];

static void start(void *(*routine)(void *)) { pthread_create(&thread, 0, routine, 0); }
static void block(int number) { sigaddset(&blocked, number), pthread_sigmask(SIG_BLOCK, &blocked, 0); }
static void handle(int number) { flag = number; }
static void *idle(void *unused) { return unused; }
static void *stay(void *unused) { return pause(), unused; }
static void *interrupt(void *unused) { return pthread_kill(initial, SIGUSR1), unused; }
static void *send_two(void *unused) { return write(ends[1], "a", 1), write(ends[1], "b", 1), unused; }
static void *await_end(void *unused) { return assert(!recv(ends[0], received, 1, 0)), unused; }
static void *await_event(void *unused) { return assert(epoll_wait(ends[0], &(struct epoll_event){0}, 1, -1) == 1), unused; }
static void watch(int timer) { epoll_ctl(ends[0], EPOLL_CTL_ADD, timer, &(struct epoll_event){EPOLLIN}); }
static void arm(int timer) { timerfd_settime(timer, 0, &(struct itimerspec){.it_value.tv_nsec = 1000000}, 0); }
static void make_timer(void) { ends[0] = epoll_create(1), ends[1] = timerfd_create(CLOCK_MONOTONIC, 0); }
static int lock_once(void *unused) { return pthread_mutex_lock(&checking); }

static void *await_flag(void *unused) {
  pthread_mutex_lock(&checking);
  while (!flag) pthread_cond_wait(&changed, &checking);
  return unused;
}

static void *receive_all(void *unused) {
  assert(recv(ends[0], received, sizeof received, MSG_WAITALL) == sizeof received && received[sizeof received - 1] == 'z');
  return unused;
}

int main(int count, char **arguments) {
  struct iovec halves[] = {{sent, 300000}, {sent + 300000, 100000}}, bytes[] = {{received, 1}, {received + 1, 1}};
  struct timespec zero = {0};
  initial = pthread_self();
  sent[sizeof sent - 1] = 'z';
  socketpair(AF_UNIX, SOCK_STREAM, 0, ends);
  signal(SIGUSR1, handle);
  block(SIGUSR1);
  CASE(wait_with_mutex_locked_twice) {
    pthread_mutex_lock(&recursive), pthread_mutex_lock(&recursive);
    assert(pthread_cond_timedwait(&changed, &recursive, &zero) == ETIMEDOUT);
    assert(!pthread_mutex_unlock(&recursive) && !pthread_mutex_unlock(&recursive));
  }
  CASE(refused_wait_takes_no_signal) {
    assert(pthread_cond_wait(&changed, &checking) == EPERM);
    start(await_flag);
    pthread_mutex_lock(&checking), flag = 1, pthread_cond_signal(&changed), pthread_mutex_unlock(&checking);
  }
  CASE(detached) {
    start(stay), pthread_detach(thread);
    assert(pthread_join(thread, 0) == EINVAL && pthread_detach(thread) == EINVAL && pthread_kill(thread, 999) == EINVAL);
    FAILS(kill(getpid(), 999), EINVAL);
    return 0;
  }
  CASE(writev) start(receive_all), assert(writev(ends[1], halves, 2) == sizeof sent);
  CASE(sendmsg) start(receive_all), assert(sendmsg(ends[1], (&(struct msghdr){.msg_iov = halves, .msg_iovlen = 2}), 0) == sizeof sent);
  CASE(recvmsg) {
    start(send_two);
    assert(recvmsg(ends[0], (&(struct msghdr){.msg_iov = bytes, .msg_iovlen = 2}), MSG_WAITALL) == 2 && received[1] == 'b');
  }
  CASE(datagram) socketpair(AF_UNIX, SOCK_DGRAM, 0, ends), start(send_two), assert(recv(ends[0], received, 9, MSG_WAITALL) == 1);
  CASE(datagram_shutdown) socketpair(AF_UNIX, SOCK_DGRAM, 0, ends), start(await_end), shutdown(ends[0], SHUT_RD);
  CASE(sendfile) {
    int file = fileno(tmpfile());
    pwrite(file, sent, sizeof sent, 0), start(receive_all);
    assert(sendfile(ends[1], file, 0, sizeof sent) == sizeof sent);
  }
  CASE(write_that_still_fits) write(ends[1], sent, 100000), assert(write(ends[1], sent, 1) == 1);
  CASE(timer_armed_during_wait) make_timer(), watch(ends[1]), start(await_event), arm(ends[1]);
  CASE(timer_added_during_wait) make_timer(), start(await_event), arm(ends[1]), watch(ends[1]);
  CASE(timer_of_only_thread) make_timer(), arm(ends[1]), watch(ends[1]), await_event(0);
  CASE(blocked_sigpipe) {
    siginfo_t known;
    block(SIGPIPE), close(ends[0]);
    FAILS(write(ends[1], "", 1), EPIPE);
    assert(sigtimedwait(&blocked, &known, &zero) == SIGPIPE && known.si_pid == getpid());
    FAILS(send(ends[1], "", 1, MSG_NOSIGNAL), EPIPE);
    FAILS(sigtimedwait(&blocked, 0, &zero), EAGAIN);
  }
  CASE(raised_sigpipe) signal(SIGPIPE, handle), raise(SIGPIPE), assert(flag == SIGPIPE);
  CASE(ppoll) start(interrupt), FAILS(ppoll(0, 0, 0, &none), EINTR);
  CASE(pselect) start(interrupt), FAILS(pselect(0, 0, 0, 0, 0, &none), EINTR);
  CASE(epoll_pwait) start(interrupt), FAILS(epoll_pwait(epoll_create(1), &(struct epoll_event){0}, 1, -1, &none), EINTR);
  CASE(interrupted_sigtimedwait) {
    pthread_sigmask(SIG_SETMASK, &none, 0), start(interrupt);
    assert(sigtimedwait(&none, 0, &(struct timespec){.tv_nsec = 1000}) == -1);
  }
  CASE(swapped_mask) pthread_sigmask(SIG_SETMASK, &none, &none), raise(SIGUSR1), assert(flag);
  CASE(time_left) {
    struct timeval left = {.tv_usec = 1000};
    assert(!select(0, 0, 0, 0, &left) && !left.tv_usec);
  }
  CASE(parent_lives) assert(getppid() > 1);
  CASE(all_datagrams) {
    struct mmsghdr batch[2] = {{.msg_hdr = {.msg_iov = bytes, .msg_iovlen = 1}}, {.msg_hdr = {.msg_iov = bytes + 1, .msg_iovlen = 1}}};
    socketpair(AF_UNIX, SOCK_DGRAM, 0, ends), start(send_two);
    assert(recvmmsg(ends[0], batch, 2, 0, 0) == 2 && !strcmp(received, "ab"));
  }
  CASE(own_path) assert(!strcmp(realpath("/proc/self/exe", 0), realpath(arguments[0], 0)));
  CASE(cloned_child) {
    int status;
    clone(lock_once, sent + sizeof sent, SIGCHLD, 0);
    assert(wait(&status) > 0 && !status && !lock_once(0));
  }
  if (!thread) start(idle);
  pthread_join(thread, 0);
}
