// The second test returns without the unlock, and so does a function that never runs. Another keeps the mutex on purpose.
// patch: Unlock mutex before every return in open_valve and turn
// patch: +    pthread_mutex_unlock(&mutex);\n     return 0;
// not: seize
#include <pthread.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static _Atomic int is_open;

static int open_valve(void) {
  if (is_open)
    return 0;
  pthread_mutex_lock(&mutex);
  if (is_open) {
    return 0;
  }
  is_open = 1;
  pthread_mutex_unlock(&mutex);
  return 1;
}

void turn(int angle) {
  pthread_mutex_lock(&mutex);
  if (angle == 0)
    return;
  is_open = angle > 0;
  pthread_mutex_unlock(&mutex);
}

static void *work(void *p) {
  open_valve();
  return p;
}

int main(void) {
  pthread_t t;
  pthread_create(&t, 0, work, 0);
  open_valve();
  pthread_join(t, 0);
  pthread_mutex_lock(&mutex);
  pthread_mutex_unlock(&mutex);
}

int seize(void) {
  pthread_mutex_lock(&mutex);
  if (is_open) {
    pthread_mutex_unlock(&mutex);
    return 0;
  }
  return 1;
}
