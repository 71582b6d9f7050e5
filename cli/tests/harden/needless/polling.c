// A loop unlocks and locks again to let the producer in, and counts how often it did. Without an argument it never has to.
#include <pthread.h>

static struct mailbox { pthread_mutex_t mutex; int is_full; long polls; } box = {PTHREAD_MUTEX_INITIALIZER};

static void *give(void *unused) {
  pthread_mutex_lock(&box.mutex);
  box.is_full = 1;
  pthread_mutex_unlock(&box.mutex);
  return unused;
}

int main(int count, char **words) {
  pthread_t thread;
  if (count == 1) pthread_create(&thread, 0, give, 0), pthread_join(thread, 0);
  pthread_mutex_lock(&box.mutex);
  if (count > 1) pthread_create(&thread, 0, give, 0);
  while (!box.is_full) {
    box.polls++;
    pthread_mutex_unlock(&box.mutex);
    pthread_mutex_lock(&box.mutex);
  }
  return pthread_mutex_unlock(&box.mutex);
}
