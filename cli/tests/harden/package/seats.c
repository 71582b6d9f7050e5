#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static int seats = 1;

static int left(void) {
  pthread_mutex_lock(&mutex);
  int count = seats;
  pthread_mutex_unlock(&mutex);
  return count;
}

static void take(void) {
  if (left() <= 0) return;
  pthread_mutex_lock(&mutex);
  seats--;
  pthread_mutex_unlock(&mutex);
}

void book(void) { take(); }
int free_seats(void) { return left(); }
