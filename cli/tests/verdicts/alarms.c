// A library whose thread runs an alarm. It is linked as an archive with alarms_test.c. FIXED mends both of its bugs.
#include <pthread.h>
#include <stdlib.h>
#include <time.h>
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static pthread_t thread;
static struct timespec deadline;
static int *armed, is_closed, is_ringing;

static void *serve(void *unused) {
  pthread_mutex_lock(&mutex);
  while (!is_closed) {
    if (armed && pthread_cond_timedwait(&changed, &mutex, &deadline) && armed) {
      int *rings = armed;
      armed = 0;
      is_ringing = 1;
      pthread_mutex_unlock(&mutex);
      ++*rings;
      pthread_mutex_lock(&mutex);
      is_ringing = 0;
      pthread_cond_broadcast(&changed);
#ifndef FIXED
      pthread_cond_wait(&changed, &mutex); // It may have been closed meanwhile.
#endif
    } else if (!armed && !is_closed) {
      pthread_cond_wait(&changed, &mutex);
    }
  }
  pthread_mutex_unlock(&mutex);
  return unused;
}

void alarms_open(void) { pthread_create(&thread, 0, serve, 0); }

int *alarms_set(int seconds) {
  int *alarm = calloc(1, sizeof *alarm);
  pthread_mutex_lock(&mutex);
  clock_gettime(CLOCK_REALTIME, &deadline);
  deadline.tv_sec += seconds;
  armed = alarm;
  pthread_cond_broadcast(&changed);
  pthread_mutex_unlock(&mutex);
  return alarm;
}

// Frees the alarm. Whether it was in time.
int alarms_cancel(int *alarm) {
  pthread_mutex_lock(&mutex);
  int is_in_time = armed == alarm;
  armed = 0;
#ifdef FIXED
  while (is_ringing) pthread_cond_wait(&changed, &mutex);
#endif
  pthread_mutex_unlock(&mutex);
  free(alarm);
  return is_in_time;
}

// Whether the alarm will not ring. Otherwise it must not be freed yet.
int alarms_disarm(int *alarm) {
  pthread_mutex_lock(&mutex);
  int is_in_time = armed == alarm;
  armed = 0;
  pthread_mutex_unlock(&mutex);
  return is_in_time;
}

void alarms_close(void) {
  pthread_mutex_lock(&mutex);
  is_closed = 1;
  pthread_cond_broadcast(&changed);
  pthread_mutex_unlock(&mutex);
  pthread_join(thread, 0);
}
