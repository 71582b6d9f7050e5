// A test with a crash handler, in which the engine has faults of its own: at the processor's clock, and at memory that was unmapped.
#include <assert.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define IS(name) (strstr(words[1], name) != 0)

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int *page;
static sigjmp_buf back;
static volatile int jumps, raises, repeats;

static void on_crash(int signal, siginfo_t *info, void *context) {
  if (jumps) siglongjmp(back, 1);
  __builtin_ia32_rdtsc();
  if (repeats) *(volatile int *)24 = 0;
  fprintf(stderr, "crashed at %p\n", info->si_addr);
  if (raises) raise(signal);
  _exit(3);
}

static void *count(void *unused) {
  pthread_mutex_lock(&mutex);
  if (page) ++*page;
  pthread_mutex_unlock(&mutex);
  return unused;
}

int main(int argc, char **words) {
  struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO | (IS("once") ? SA_RESETHAND : 0)}, before;
  raises = IS("raises"), repeats = IS("repeats");
  sigfillset(&action.sa_mask);
  sigaction(SIGSEGV, &action, 0);
  if (IS("default")) assert(!sigaction(SIGSEGV, &(struct sigaction){0}, &before) && before.sa_sigaction == on_crash);
  pthread_t thread;
  page = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  pthread_create(&thread, 0, count, 0);
  count(0);
  pthread_mutex_lock(&mutex);
  munmap(page, 4096);
  assert(access((char *)page, R_OK));
  page = 0;
  pthread_mutex_unlock(&mutex);
  assert(__builtin_ia32_rdtsc() && __builtin_ia32_rdtsc());
  pthread_join(thread, 0);
  if (IS("jumps")) {
    if (sigsetjmp(back, 1) && jumps > 2) return 5;
    jumps++;
    *(volatile int *)8 = 0;
  }
  if (IS("crashes")) *(volatile int *)16 = 0;
}
