// In some schedules the program uses an address that is given, in the way that its first argument selects. Plain runs crash there.
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define IS(name) (!strcmp(how, name))

static _Atomic int is_set;
static unsigned char data[4096] = {0x0f, 0x31, 0xc3}; // Reads the time stamp counter and returns, if it could be run.

static void *set(void *unused) {
  is_set = 1;
  return unused;
}

__attribute__((noinline)) static void return_to(void *place) { ((void *volatile *)__builtin_frame_address(0))[1] = place; }

static void use(const char *how, void *wild) {
  static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  static pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  pthread_t thread;
  if (IS("call")) ((void (*)(void))wild)();
  if (IS("call-data")) ((void (*)(void))data)();
  if (IS("return")) return_to(wild);
  if (IS("start")) pthread_create(&thread, 0, wild, 0), pthread_join(thread, 0);
  if (IS("handler")) signal(SIGUSR1, wild), raise(SIGUSR1);
  if (IS("exit")) atexit(wild);
  if (IS("once")) pthread_once(wild, tzset);
  if (IS("create")) pthread_create(wild, 0, set, 0);
  if (IS("lock")) pthread_mutex_lock(wild);
  if (IS("read-lock")) pthread_rwlock_rdlock(wild);
  if (IS("signal")) pthread_cond_signal(wild);
  if (IS("deadline")) pthread_mutex_lock(&mutex), pthread_cond_timedwait(&condition, &mutex, wild);
  if (IS("post")) sem_post(wild);
  if (IS("barrier")) pthread_barrier_wait(wild);
  if (IS("atomic")) ++*(_Atomic int *)wild;
  if (IS("copy")) memcpy(data, wild, strlen(how) * 100);
  if (IS("print")) printf("[%s]", (char *)wild);
  if (IS("stream")) fputs(how, wild);
  if (IS("free")) free(wild);
}

int main(int count, char **words) {
  pthread_t thread;
  pthread_create(&thread, 0, set, 0);
  if (is_set) use(words[1], (void *)(uintptr_t)strtoull(words[2], 0, 16));
  pthread_join(thread, 0);
}
