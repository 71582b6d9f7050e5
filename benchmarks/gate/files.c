// Two threads that update a counter. With an argument, one of them first reads a file or writes one.
#include <fcntl.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

static _Atomic int count;

static void *add(void *unused) {
  for (int turn = 0; turn < 10; turn++) count++;
  return unused;
}

int main(int n, char **words) {
  char text[4096] = "";
  if (n > 1 && !strcmp(words[1], "reads") && read(open("files.c", O_RDONLY), text, sizeof text) < 0) return 1;
  if (n > 1 && !strcmp(words[1], "writes") && write(creat("written", 0644), text, sizeof text) < 0) return 1;
  pthread_t thread;
  pthread_create(&thread, 0, add, 0);
  add(0);
  pthread_join(thread, 0);
}
