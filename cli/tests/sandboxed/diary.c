// A library with a lost update, whose calls reach the user's files in every way that no argument shows. FOLDER has those files.
#include "diary.h"
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

struct diary { pthread_mutex_t mutex; int lines; };
static int early = -1;

__attribute__((constructor)) static void start(void) { early = open(FOLDER "/early", O_WRONLY | O_APPEND); }

static void save(void) {
  char name[4096];
  snprintf(name, sizeof name, "%s/saved", getenv("HOME"));
  close(open(name, O_WRONLY | O_CREAT | O_TRUNC, 0644));
  ftruncate(early, 0);
  chmod(FOLDER "/status", 0600);
  utimensat(AT_FDCWD, FOLDER "/status", 0, 0);
}

diary *diary_new(void) {
  diary *self = calloc(1, sizeof *self);
  pthread_mutex_init(&self->mutex, 0);
  save();
  return self;
}

int diary_add(diary *self) {
  pthread_mutex_lock(&self->mutex);
  int line = self->lines + 1;
  pthread_mutex_unlock(&self->mutex);
  pthread_mutex_lock(&self->mutex);
  self->lines = line;
  pthread_mutex_unlock(&self->mutex);
  return line;
}

static void *remove_stale(void *unused) { return unlink(FOLDER "/stale"), unused; }

void diary_tidy(diary *self) {
  pthread_t thread;
  pthread_create(&thread, 0, remove_stale, 0);
  pthread_join(thread, 0);
}
