// Two threads hand a token back and forth for ever, each under its own mutex.
#include <pthread.h>

static pthread_mutex_t mutexes[2];
static long token;

static void *pass(void *id) {
  for (;;) {
    pthread_mutex_lock(&mutexes[(long)id]);
    if (token == (long)id) token = !token;
    pthread_mutex_unlock(&mutexes[(long)id]);
  }
}

int main(void) {
  pthread_t other;
  pthread_create(&other, 0, pass, (void *)1);
  pass(0);
}
