// Long tests in which nearly all accesses to shared memory are under a mutex, chosen by the first argument.
#include <assert.h>
#include <pthread.h>
#include <string.h>
#define IS(text) !strcmp(name, text)
static const char *name;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static volatile int table[500], asked, answered, flag, total, turns;
static void finish(void) { total++; }
static void churn(void) {
  // Over two million accesses come before the late race.
  for (int round = IS("late") ? 1500 : 20; round--;) {
    pthread_mutex_lock(&mutex);
    for (int n = 0; n < 500; n++) table[n]++;
    pthread_mutex_unlock(&mutex);
  }
}
static void *work(void *unused) {
  churn();
  if (IS("late")) finish();
  for (int n = 0; IS("loses") && n < 50; n++) finish();
  if (IS("spins")) while (!flag) {}
  if (IS("counts")) while (!flag) turns++;
  if (IS("polls")) {
    pthread_mutex_lock(&mutex);
    for (asked = 1; !answered;) pthread_cond_wait(&changed, &mutex);
    pthread_mutex_unlock(&mutex);
  }
  return unused;
}
int main(int argc, char **argv) {
  pthread_t thread;
  name = argv[1];
  flag = 0;
  pthread_create(&thread, 0, work, 0);
  if (IS("spins") || IS("counts")) churn(), churn(), flag = 1;
  else if (IS("polls")) {
    for (pthread_mutex_lock(&mutex); !asked; pthread_mutex_lock(&mutex)) pthread_mutex_unlock(&mutex);
    answered = 1, pthread_cond_signal(&changed), pthread_mutex_unlock(&mutex);
  } else work(0);
  if (!(IS("late"))) churn();
  pthread_join(thread, 0);
  assert(!(IS("loses")) || total == 100);
}
