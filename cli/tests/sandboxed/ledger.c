// Two threads can lose a count while the files in `data` are half written. A whole run that counts right only adds a line to `data/runs`.
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int count;

static void *add(void *unused) {
  pthread_mutex_lock(&lock);
  int old = count;
  pthread_mutex_unlock(&lock);
  pthread_mutex_lock(&lock);
  count = old + 1;
  pthread_mutex_unlock(&lock);
  return unused;
}

int main(void) {
  char text[64];
  long size = read(open("data/ledger", O_RDONLY), text, sizeof text);
  int ledger = open("data/ledger", O_WRONLY | O_TRUNC);
  if (rename("data/index", "data/index.old") || mkdir("data/work", 0700)) return 2;
  pthread_t thread;
  pthread_create(&thread, 0, add, 0);
  usleep(20000);
  add(0);
  pthread_join(thread, 0);
  if (count != 2) abort();
  write(ledger, text, size);
  write(open("data/runs", O_WRONLY | O_APPEND), "run\n", 4);
  return rmdir("data/work") || rename("data/index.old", "data/index");
}
