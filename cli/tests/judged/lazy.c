// The first lock creates the mutex, so two threads can each get their own.
#include <pthread.h>
#include <stdlib.h>

struct session {
  pthread_mutex_t *mutex;
  int pings;
};

void lock(pthread_mutex_t **mutex) {
  if (!*mutex) {
    pthread_mutex_t *made = malloc(sizeof *made);
    pthread_mutex_init(made, NULL);
    *mutex = made;
  }
  pthread_mutex_lock(*mutex);
}

void ping(struct session *session) {
  lock(&session->mutex);
  session->pings++;
  pthread_mutex_unlock(session->mutex);
}

static void *pings(void *session) {
  ping(session);
  return session;
}

int main(void) {
  static struct session session;
  pthread_t thread;
  pthread_create(&thread, NULL, pings, &session);
  ping(&session);
  pthread_join(thread, NULL);
  return session.pings != 2;
}
