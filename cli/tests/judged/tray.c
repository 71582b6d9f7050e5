// tray_take wakes no thread that waits for room. Nothing defines dump, so the link must discard tray_dump.
#include "tray.h"
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t has_room = PTHREAD_COND_INITIALIZER, has_note = PTHREAD_COND_INITIALIZER;
static struct note notes[2];
static int length;

void tray_put(const struct note *note) {
  pthread_mutex_lock(&mutex);
  while (length == 2) pthread_cond_wait(&has_room, &mutex);
  notes[length++] = *note;
  pthread_cond_broadcast(&has_note);
  pthread_mutex_unlock(&mutex);
}

void tray_take(struct note *note) {
  pthread_mutex_lock(&mutex);
  while (length == 0) pthread_cond_wait(&has_note, &mutex);
  *note = notes[0];
  notes[0] = notes[1];
  length--;
  pthread_mutex_unlock(&mutex);
}

int tray_length(void) {
  pthread_mutex_lock(&mutex);
  int seen = length;
  pthread_mutex_unlock(&mutex);
  return seen;
}

const char *tray_state(void) { return tray_length() ? "busy" : "idle"; }

int tray_report(struct sink *sink) {
  return sink->write ? sink->write(tray_length()) : 0;
}

void dump(int);
void tray_dump(void) {
  dump(0);
  dump(1);
}
