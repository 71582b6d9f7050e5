// Saves the older file `saved/data` in the way that its argument names, and then fails, so that it never cleans up.
// The contents must survive, under the name that a plain run leaves them. The lock file is the execution's own, and must go.
#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char text[64];
static int hits;

static void load(void) {
  int file = open("saved/data", O_RDONLY);
  read(file, text, sizeof text - 1);
  close(file);
}

static void store(const char *name) {
  int file = open(name, O_WRONLY | O_CREAT | O_TRUNC, 0600);
  write(file, text, strlen(text));
  close(file);
}

static void *hit(void *unused) {
  hits++;
  return unused;
}

int main(int count, char **words) {
  const char *way = words[count - 1];
  load();
  if (!strcmp(way, "remove-rename")) store("saved/new"), remove("saved/data"), rename("saved/new", "saved/data");
  if (!strcmp(way, "remove-create")) remove("saved/data"), store("./saved/../saved/data");
  if (!strcmp(way, "move-aside")) rename("saved/data", "saved/old"), store("saved/data");
  if (!strcmp(way, "move-folder")) rename("saved", "before"), mkdir("saved", 0700), store("saved/data");
  if (!strcmp(way, "child")) system("rm saved/data"), store("saved/data");
  if (!strcmp(way, "link") && !link("saved/data", "saved/new")) unlink("saved/data");
  if (!strcmp(way, "copy") && *text) store("saved/new"), unlink("saved/data");
  if (!strcmp(way, "backup") && *text) store("saved/new"), truncate("saved/data", 0);
  assert(open("lock", O_CREAT | O_EXCL, 0600) >= 0);
  pthread_t thread;
  pthread_create(&thread, NULL, hit, NULL);
  hit(NULL);
  pthread_join(thread, NULL);
  _exit(7);
}
