// An entry is filled after the lock that reserved it, so a flush can meet it empty. Flushing writes without the mutex.
#include <assert.h>
#include <pthread.h>
#include <stdio.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct entry { char letter; } entries[2];
static int count, flushes;

static void *note(void *unused) {
  pthread_mutex_lock(&mutex);
  struct entry *entry = &entries[count++];
  pthread_mutex_unlock(&mutex);
  entry->letter = 'a';
  return unused;
}

static void flush(void) {
  pthread_mutex_lock(&mutex);
  int end = count;
  pthread_mutex_unlock(&mutex);
  for (int n = 0; n < end; n++) {
    assert(entries[n].letter);
    fwrite(&entries[n].letter, 1, 1, stdout);
  }
  pthread_mutex_lock(&mutex);
  flushes++;
  pthread_mutex_unlock(&mutex);
}

int main(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, note, NULL);
  flush();
  pthread_join(thread, NULL);
}
